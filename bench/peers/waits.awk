# system, expected fsyncs and round trips, and three p50s in ms: with the run's delays, with step_us more for each fsync, and
# with step_us more for each round trip -> a row of check_waits. Fails if a measured count rounds to less than expected.
{
  fsyncs = ($5 - $4) * 1000 / step_us
  trips = ($6 - $4) * 1000 / step_us
  printf "  %-18s | %8d %8.2f | %8d %8.2f | %8.2f %8.2f\n", $1, $2, fsyncs, $3, trips, ($2 * disk_us + $3 * 2 * distance_us) / 1000, $4
  if (fsyncs < $2 - 0.5 || trips < $3 - 0.5) exit 1
}
