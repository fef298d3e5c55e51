# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh
# Sourced by the launchers. Without an installed locale, Java on Linux cannot open $root unless it is ASCII.
case ${root-} in
  *[!\ -~]*)
    case $(uname):$(locale charmap 2>/dev/null) in
      Linux: | Linux:ANSI*) export LC_ALL=C.UTF-8 ;;
    esac
    ;;
esac
