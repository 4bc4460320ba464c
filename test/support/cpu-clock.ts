/** The CPU time of this process in milliseconds, which measures a computation however busy the machine is. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
