# A cell's seven fields, then the ticks of machine, client and host and the disk's sectors, before the cell and after it.
# `tick` is the ticks in a second.
BEGIN { printf "  %-22s %7s %-22s %8s %8s %8s %8s\n", "load", "clients", "system", "tps", "host", "the rest", "disk MB" }
{
  host = $14 - $10
  rest = $12 - $8 - ($13 - $9) - host
  printf "  %-22s %7s %-22s %8.0f %8.1f %8.1f %8.0f\n", $1, $2, $3, $4, host / tick, rest / tick, ($15 - $11) * 512 / 1e6
}
