# system clients ticks-a-second, then us and the ticks of client, relay, strace and host before a cell and after it ->
# their shares of one core for each system and count of clients.
{
  row = $1 SUBSEP $2
  if (!(row in passed)) order[++count] = row
  passed[row] += ($9 - $4) / 1e6 * $3
  for (part = 1; part <= 4; ++part) used[row, part] += $(9 + part) - $(4 + part)
}
END {
  printf "  %-18s %7s %7s %7s %7s %7s\n", "system", "clients", "client", "relay", "strace", "host"
  for (i = 1; i <= count; ++i) {
    split(order[i], names, SUBSEP)
    printf "  %-18s %7s", names[1], names[2]
    for (part = 1; part <= 4; ++part) printf " %7.0f", 100 * used[order[i], part] / passed[order[i]]
    print ""
  }
}
