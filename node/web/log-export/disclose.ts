/** Records for the management that a secret was shown or data was taken out. */
import { type DisclosurePorts, recordDisclosure } from '#node/audit/record-disclosure.ts';
import type { AdminPorts } from '#node/web/api/context.ts';
import { unavailable } from '#node/web/api/port-parts.ts';

export function discloseIn(ports: DisclosurePorts): AdminPorts['disclose'] {
  return (disclosure, by) =>
    recordDisclosure(ports, disclosure, by).catch((error: Error) => {
      throw unavailable(error);
    });
}
