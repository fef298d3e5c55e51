-- Bowline's script can be run again, as after it has missed a lock. Flyway would refuse every
-- further start until the record of its failure is removed.
delete from `${flyway:table}` where not success and script = 'R__bowline.sql';
