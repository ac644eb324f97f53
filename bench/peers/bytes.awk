# system load clients transactions boxcar-bytes sent-bytes page-size -> bytes for each transaction.
{
  row = $1 SUBSEP $2 SUBSEP $3
  if (!(row in done)) order[++count] = row
  done[row] += $4; boxcars[row] += $5; any += $5; sent[row] += $6; page[row] = $7
}
END {
  if (!any) { print "  not measured: the metrics showed no log"; exit }
  printf "%-17s %-22s %7s %10s %16s %22s\n", "system", "load", "clients", "log bytes", "sent to six", "page shipping to six"
  for (i = 1; i <= count; ++i) {
    row = order[i]
    split(row, names, SUBSEP)
    if (done[row] == 0) continue
    printf "%-17s %-22s %7s %10.0f %16.0f %22.0f\n", names[1], names[2], names[3], boxcars[row] / done[row], sent[row] / done[row], 6 * page[row]
  }
}
