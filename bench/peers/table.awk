# load clients system tps p50 p99 errors/s -> a row for each load and count of clients, medians over rounds.
# A ratio is the median of the rounds' ratios: a machine that others share changes its speed from round to round.
# `delays` is empty, or the run's distance and disk in us, as 500/1000; it chooses the aims. With a `rate`, the ratios
# are of p50, because every system that keeps up has the same throughput.
function sort(list, n,   i, j, swap) {
  for (i = 2; i <= n; ++i)
    for (j = i; j > 1 && list[j] + 0 < list[j - 1] + 0; --j) { swap = list[j]; list[j] = list[j - 1]; list[j - 1] = swap }
}
function middle(sorted, n) { return n % 2 ? sorted[(n + 1) / 2] : (sorted[n / 2] + sorted[n / 2 + 1]) / 2 }
function median(cell, field,   list, n) {
  n = split(values[cell, field], list, " ")
  sort(list, n)
  return middle(list, n)
}
# With the range of the middle half of the rounds, and the aim.
function ratio(row, pair,   of, over, under, n, i, quarter, text) {
  split(pair, of, "/")
  n = split(values[row SUBSEP of[1], rate ? 5 : 4], over, " ")
  if (n == 0 || n != split(values[row SUBSEP of[2], rate ? 5 : 4], under, " ")) return "-"
  for (i = 1; i <= n; ++i) over[i] /= under[i]
  sort(over, n)
  text = sprintf("%.2f", middle(over, n))
  quarter = int(n / 4)
  return sprintf("%s (%.2f to %.2f)%s", text, over[1 + quarter], over[n - quarter], verdict(row, pair, text + 0))
}
function verdict(row, pair, reached) {
  if (rate || !((pair, row) in aims)) return ""
  return "  aim " aims[pair, row] (reached < aims[pair, row] ? ": missed" : "")
}
function aim_at(pair, load, one, sixteen, sixty_four) {
  if (one) aims[pair, load, 1] = one
  aims[pair, load, 16] = sixteen
  aims[pair, load, 64] = sixty_four
}
# `list` has a row, its clients and its aim, for each row.
function aim_real(pair, list,   word, n, i) {
  n = split(list, word, " ")
  for (i = 1; i < n; i += 3) aims[pair, word[i], word[i + 1]] = word[i + 2]
}
BEGIN {
  pairs = split("hexad/postgresql-4of6 hexad/etcd hexad/dqlite hexad/postgresql hexad/mariadb " \
                "postgresql-hexad/postgresql-4of6 postgresql-2of3-hexad/postgresql postgresql-hexad/postgresql " \
                "postgresql-hexad/postgresql-alone " \
                "postgresql-floor/postgresql-4of6 postgresql-hexad/postgresql-floor " \
                "dynamodb-hexad/dynalite-hexad dynamodb-hexad/dynalite dynamodb-hexad/postgresql-4of6 " \
                "mariadb-hexad/mariadb mariadb-floor/mariadb mariadb-hexad/mariadb-floor", pair, " ")
  if (delays == "") {
    aim_at("hexad/postgresql-4of6", "upsert", 1, 2, 2.5)
    aim_at("postgresql-hexad/postgresql-4of6", "upsert", 1.1, 1.5, 2)
    aims["postgresql-hexad/postgresql-4of6", "pgbench-init", 1] = 1.5
    aim_at("mariadb-hexad/mariadb", "oltp_write_only", 0, 1.5, 1.5)
    aim_at("dynamodb-hexad/dynalite-hexad", "upsert", 0, 4, 4)
    aim_at("dynamodb-hexad/dynalite", "upsert", 0, 1, 1)
    aim_at("dynamodb-hexad/postgresql-4of6", "upsert", 0, 1.5, 1.5)
    aims["dynamodb-hexad/dynalite", "get", 16] = 3
    aim_real("postgresql-hexad/postgresql-4of6", "real/load 1 2.2 real-text/load 1 1.5 real/tpc-b 16 1.8 real/tpc-b 64 2")
    aim_real("postgresql-2of3-hexad/postgresql", "real/load 1 1.3 real/tpc-b 64 1.6")
    aim_real("postgresql-hexad/postgresql", "real/load 1 1 real/scan-cold 1 0.5 real/scan-warm 1 0.8 real/read-0-10s 16 0.35 " \
             "real/read-30-40s 16 0.8 real/read-warm 1 0.9 real/read-warm 16 0.9 real/create-index 1 0.8 real/tpc-b 16 1.1 " \
             "real/read-after-tpc-b 16 0.8")
  }
  if (delays == "500/1000") aim_at("hexad/postgresql-4of6", "upsert", 1.2, 1.3, 1.3)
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
    printf "\n%s of %s over %s, round by round: median (middle half)\n", rate ? "p50" : "tps", of[1], of[2]
    for (i = 1; i <= count; ++i) {
      split(order[i], names, SUBSEP)
      printf "  %-22s %7s %s\n", names[1], names[2], ratio(order[i], pair[p])
    }
  }
}
