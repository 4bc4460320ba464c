/**
 * Builds a ZIP file for troubleshooting that is safe to send outside the company: versions, status, settings and the
 * kinds of the newest events.
 *
 * Numbers and booleans are always included. Strings are included only from the fields listed here, so a new field is
 * redacted until someone has reviewed it.
 */

import { arch, availableParallelism, freemem, loadavg, release, totalmem, type, uptime } from 'node:os';
import { allAlerts } from '#node/admin/features/monitoring/status/status-alerts.ts';
import type { GatewayStatus } from '#node/admin/features/monitoring/status/status-types.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { createZip } from '#node/formats/zip/zip-file.ts';
import { VERSION } from '#node/platform/runtime/version.ts';

const EVENTS_MAX = 1000n; // A few days of activity; about 150 kB.
const REDACTED = '(left out)';

/** Enum values, and host names and addresses. `[]` stands for each item of a list. */
const STATUS_ALLOWLIST = `node hostname version hsm processes[].name processes[].state log.mode log.head log.headHash log.damagedAt
  listeners[].name listeners[].address listeners[].zone cluster.condition cluster.members[].name cluster.members[].role
  directories[].code authorities[].code limits[].from`;
const SETTINGS_ALLOWLIST = `node hostname receive.tls receive.listeners[].name receive.listeners[].address receive.listeners[].zone
  receive.listeners[].peers[] receive.submission.address receive.submission.peers[] send.routes[].host send.routes[].tls
  web.address web.tls web.trustedProxies[] portal.address publish.address publish.tls webmail.address spool.shadow
  receive.listeners[].proxyProtocol[] receive.submission.proxyProtocol[] web.proxyProtocol[] health.address
  fetch.allowPrivate[] fetch.resolver scan.scanners[].type extensions[].sha256`;
const BACKUPS_ALLOWLIST = '[].gateway [].end.outcome [].end.key [].end.position';

const README = `Sealgate support bundle

machine.json   versions, processors, memory
status.json    processes, event log, spool, queue, cluster
alarms.json    the code of each alert
settings.json  the effective settings from sealgate.yaml
events.json    the most recent events: position, time and kind, without their content
backups.json   the results of recent backups

It contains no keys, passwords, messages, or names or addresses of users. Values that could contain any are replaced with "${REDACTED}".
It does contain the names and network addresses of your machines. Log lines are not included.
`;

/** Redacts every string in `value` that is not in one of `fields`. */
function redact(value: unknown, fields: string): unknown {
  const allowed = new Set(fields.split(/\s+/));
  const walk = (part: unknown, path: string): unknown => {
    if (typeof part === 'string')
      return part === '' || (allowed.has(path) && !part.includes('@')) ? part : REDACTED;
    if (Array.isArray(part)) return part.map((item) => walk(item, `${path}[]`));
    if (typeof part !== 'object' || part === null) return part;
    // A key that does not look like a field name may be personal data.
    const safeEntries = Object.entries(part).filter(([key]) => /^[a-z][A-Za-z0-9]*$/.test(key));
    return Object.fromEntries(
      safeEntries.map(([key, inner]) => [key, walk(inner, path === '' ? key : `${path}.${key}`)]),
    );
  };
  return walk(value, '');
}

export async function createSupportBundle(
  deps: ServiceDeps,
  status: GatewayStatus,
  nowMs: number,
): Promise<{ fileName: string; mediaType: string; base64: string }> {
  const madeAt = new Date(nowMs).toISOString();
  const contents = {
    machine: { madeAt, ...describeMachine() },
    status: redact(status, STATUS_ALLOWLIST),
    alarms: allAlerts(status, nowMs).map(({ code, severity }) => ({ code, severity })),
    settings: redact(deps.settings, SETTINGS_ALLOWLIST),
    // The bundle is needed most when something is broken.
    events: status.log && (await readNewestEvents(deps, BigInt(status.log.head)).catch(() => null)),
    backups: redact(deps.models.backups.runs, BACKUPS_ALLOWLIST),
  };
  const files = Object.entries(contents).map(([name, content]) => {
    return { name: `${name}.json`, bytes: Buffer.from(`${JSON.stringify(content, null, 2)}\n`) };
  });
  const zip = await createZip([{ name: 'README.txt', bytes: Buffer.from(README) }, ...files]);
  const fileName = `sealgate-support-${deps.settings.node}-${madeAt.slice(0, 10)}.zip`;
  return { fileName, mediaType: 'application/zip', base64: zip.toString('base64') };
}

const describeMachine = () => ({
  sealgate: VERSION,
  node: process.version,
  openssl: process.versions.openssl,
  system: `${type()} ${release()} ${arch()}`,
  processors: availableParallelism(),
  load: loadavg(),
  memoryBytes: totalmem(),
  freeMemoryBytes: freemem(),
  upSeconds: uptime(),
});

async function readNewestEvents({ ledger }: ServiceDeps, head: bigint): Promise<object[]> {
  const summaries: object[] = [];
  for (let from = head > EVENTS_MAX ? head - EVENTS_MAX + 1n : 1n; from <= head;) {
    const events = await ledger.read(from, Number(head - from) + 1);
    if (events.length === 0) break;
    for (const { position, atMs, kind, node } of events)
      summaries.push({ position: String(position), at: new Date(atMs).toISOString(), kind, node });
    from += BigInt(events.length);
  }
  return summaries;
}
