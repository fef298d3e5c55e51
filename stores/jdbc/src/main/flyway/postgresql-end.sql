
end $bowline$;
