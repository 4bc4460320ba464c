/** A backup's file name holds the gateway and the start time: `sealgate-gateway-1-5f3a09c2-20260301T020000Z.tar.gz.age`. */

const NAME_PATTERN = /^sealgate-([a-z0-9-]{3,80})-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z\.tar\.gz\.age$/;

/** `node` is the gateway's id in the log, which is unique across installations. */
export function formatBackupName(node: string, atMs: number): string {
  return `sealgate-${node}-${new Date(atMs).toISOString().replace(/[-:]|\.\d+/g, '')}.tar.gz.age`;
}

/** Returns null if this is not the name of a backup. */
export function parseBackupName(name: string): { node: string; madeAtMs: number } | null {
  const [, node, year, month, day, hour, minute, second] = NAME_PATTERN.exec(name) ?? [];
  const madeAtMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
  return node === undefined || Number.isNaN(madeAtMs) ? null : { node, madeAtMs };
}
