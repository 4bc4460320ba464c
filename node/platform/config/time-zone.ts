/** The time zone in which the gateway displays times. Logs, the API and the CLI use UTC. */
import { isTimeZone } from '#domain/policy/conditions/local-time.ts';

let machineZone: string | undefined;

/** The `timeZone` setting, or else the machine's time zone. */
export function resolveTimeZone({ timeZone }: { readonly timeZone?: string | undefined }): string {
  if (timeZone !== undefined) return timeZone;
  if (machineZone === undefined) {
    const name: string | undefined = new Intl.DateTimeFormat().resolvedOptions().timeZone;
    machineZone = name !== undefined && isTimeZone(name) ? name : 'UTC'; // TZ may hold a name that Intl does not know.
  }
  return machineZone;
}
