# load clients system tps p50 p99 errors/s -> a row for each load and count of clients, medians over rounds.
# `delays` is empty, or the run's distance and disk in us, as 500/1000; it chooses the aims.
function median(cell, field,   list, n, i, j, swap) {
  n = split(values[cell, field], list, " ")
  for (i = 2; i <= n; ++i)
    for (j = i; j > 1 && list[j] + 0 < list[j - 1] + 0; --j) { swap = list[j]; list[j] = list[j - 1]; list[j - 1] = swap }
  return n % 2 ? list[(n + 1) / 2] : (list[n / 2] + list[n / 2 + 1]) / 2
}
function ratio(row, pair,   of) {
  split(pair, of, "/")
  if (!((row, of[1]) in seen) || !((row, of[2]) in seen)) return "-"
  return sprintf("%.2f", median(row SUBSEP of[1], 4) / median(row SUBSEP of[2], 4))
}
function aim_at(one, sixteen, sixty_four) {
  aims["hexad/postgresql-4of6", "upsert", 1] = one
  aims["hexad/postgresql-4of6", "upsert", 16] = sixteen
  aims["hexad/postgresql-4of6", "upsert", 64] = sixty_four
}
function verdict(row, pair,   aim) {
  if (!((pair, row) in aims)) return ""
  aim = aims[pair, row]
  return "  aim " aim (ratio(row, pair) + 0 < aim ? ": missed" : "")
}
BEGIN {
  pairs = split("hexad/postgresql-4of6 hexad/etcd hexad/dqlite hexad/postgresql hexad/mariadb " \
                "postgresql-hexad/postgresql-4of6 postgresql-hexad/postgresql-alone " \
                "postgresql-floor/postgresql-4of6 postgresql-hexad/postgresql-floor mariadb-hexad/mariadb", pair, " ")
  if (delays == "") aim_at(1, 2, 2.5)
  if (delays == "500/1000") aim_at(1.2, 1.3, 1.3)
}
{
  row = $1 SUBSEP $2
  if (!(row in rows)) { rows[row] = 1; order[++count] = row }
  if (!($3 in known)) { known[$3] = 1; system_at[++systems] = $3 }
  ++seen[row, $3]
  errors[row, $3] += $7
  for (field = 4; field <= 6; ++field) values[row SUBSEP $3, field] = values[row SUBSEP $3, field] " " $field
}
END {
  printf "%-22s %7s", "", ""
  for (s = 1; s <= systems; ++s) printf " | %24s", system_at[s]
  printf "\n%-22s %7s", "load", "clients"
  for (s = 1; s <= systems; ++s) printf " | %8s %7s %7s", "tps", "p50 ms", "p99 ms"
  print ""
  for (i = 1; i <= count; ++i) {
    row = order[i]
    split(row, names, SUBSEP)
    printf "%-22s %7s", names[1], names[2]
    for (s = 1; s <= systems; ++s) {
      cell = row SUBSEP system_at[s]
      if (cell in seen) printf " | %8.0f %7.2f %7.2f", median(cell, 4), median(cell, 5), median(cell, 6)
      else printf " | %8s %7s %7s", "-", "-", "-"
    }
    for (s = 1; s <= systems; ++s) {
      cell = row SUBSEP system_at[s]
      if (errors[cell] > 0) printf "  (%s: %.1f errors/s, not counted)", system_at[s], errors[cell] / seen[cell]
    }
    print ""
  }
  for (p = 1; p <= pairs; ++p) {
    split(pair[p], of, "/")
    if (!(of[1] in known) || !(of[2] in known)) continue
    printf "\ntps of %s over %s:\n", of[1], of[2]
    for (i = 1; i <= count; ++i) {
      split(order[i], names, SUBSEP)
      printf "  %-22s %7s %s%s\n", names[1], names[2], ratio(order[i], pair[p]), verdict(order[i], pair[p])
    }
  }
}
