@echo off
rem SPDX-License-Identifier: Apache-2.0
rem The script "demo" for Windows. Put an address in double quotes.
setlocal
if defined JAVA_HOME set "PATH=%JAVA_HOME%\bin;%PATH%"
set "root=%~dp0"
set "options="
pushd "%root%"
for /f "tokens=1,2" %%e in ('java "-Dcmd=true" scripts\Build.java --for demo "%~1"') do if "%%e"=="options:" set "options=%%f"
popd
if not defined options echo Nothing was started. This script needs JDK 25 and Maven 3.10. 1>&2
if not defined options exit /b 2
java "@%root%%options%" %*
exit /b %errorlevel%
