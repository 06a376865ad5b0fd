#!/bin/bash
# check.sh runs this in the Debian that it has booted, with the package installed. Tests the service as users use it,
# then the archive.
set -uo pipefail
passed=0
failed=0
settings=/etc/barnabas/server.properties

# check CLAIM COMMAND...: runs the command and prints the result.
check() {
  local claim=$1 output
  shift
  if output=$("$@" 2>&1); then
    passed=$((passed + 1))
    echo "PASSED  $claim"
  else
    failed=$((failed + 1))
    printf 'FAILED  %s\n%s\n' "$claim" "$output" | tail -n 30
  fi
}

# within SECONDS COMMAND...: repeats the command until it succeeds.
within() {
  local deadline=$((SECONDS + $1))
  shift
  until "$@"; do
    [ "$SECONDS" -lt "$deadline" ] || return 1
    sleep 0.1
  done
}

main_pid() { systemctl show --property MainPID --value barnabas; }
answers() { kcat -b 127.0.0.1:9092 -m 1 -L >/dev/null 2>&1; }
runs() { within 20 answers || { journalctl -u barnabas -n 20 --no-pager; false; }; }
produce() { printf 'one\ntwo\nthree\n' | kcat -P -b 127.0.0.1:9092 -t greetings; }
consume() { [ "$(kcat -C -q -e -o beginning -b 127.0.0.1:9092 -t greetings)" = $'one\ntwo\nthree' ]; }
# Checks the unit's setting, because the process may get less if the machine that runs the check has a lower limit.
may_open_many_files() { [ "$(systemctl show --property LimitNOFILE --value barnabas)" = 524288 ]; }
is_confined() {
  [ "$(stat -c %U "/proc/$(main_pid)")" = barnabas ] && grep -q '^Seccomp:.*2' "/proc/$(main_pid)/status"
}
restarts_after_a_crash() {
  local before
  before=$(main_pid)
  kill -9 "$before"
  within 20 eval '[ "$(main_pid)" != 0 ] && [ "$(main_pid)" != "$before" ]' && runs
}
stops_cleanly() {
  systemctl stop barnabas
  systemctl show --property Result,ExecMainStatus barnabas
  [ "$(systemctl show --property Result,ExecMainStatus --value barnabas | sort | xargs)" = "0 success" ]
}
settings_are_private() { [ "$(stat -c '%U %G %a' $settings)" = "root barnabas 640" ]; }
settings_stay() {
  echo "# changed by hand" >>$settings
  DEBIAN_FRONTEND=noninteractive dpkg -i /barnabas.deb </dev/null && grep -q "^# changed by hand" $settings &&
    settings_are_private
}
is_gone() { [ ! -e /usr/bin/barnabas ] && ! systemctl is-active --quiet barnabas; }
keeps_data() { apt-get remove -y barnabas && is_gone && [ -f $settings ] && [ -d /var/lib/barnabas/data/greetings-0 ]; }
leaves_nothing() { apt-get purge -y barnabas && [ ! -e /etc/barnabas ] && [ ! -e /var/lib/barnabas ]; }
archive_runs() {
  tar -C /usr/local --strip-components 1 -xzf /barnabas.tar.gz && systemd-sysusers && systemctl daemon-reload &&
    systemctl start barnabas && runs && [ "/proc/$(main_pid)/exe" -ef /usr/local/bin/barnabas ]
}

check "the service starts with the system" runs
check "produce" produce
check "consume" consume
check "it may open many files" may_open_many_files
check "it is confined" is_confined
check "only its user reads the settings" settings_are_private
check "it restarts after a crash" restarts_after_a_crash
check "its data is still there" consume
check "it stops cleanly" stops_cleanly
check "an upgrade keeps changed settings" settings_stay
check "it runs after the upgrade" runs
check "removal keeps data and settings" keeps_data
check "purge leaves nothing" leaves_nothing
check "the archive runs as a service from /usr/local" archive_runs
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
