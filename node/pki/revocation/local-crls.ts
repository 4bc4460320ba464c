/**
 * CRLs in a local folder, supplied by an administrator or a script for CAs without a reachable URL. Each file is one
 * CRL in DER or PEM; any other file is logged once.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Crl, readCrl } from '#node/formats/crypto/x509/crl.ts';
import { X509Error } from '#node/formats/crypto/x509/x509-error.ts';
import type { Log } from '#node/platform/runtime/log.ts';
import { decodeDerOrPem } from './der-or-pem.ts';

const POLL_MS = 10_000; // A replaced CRL takes effect within this time.

interface CrlFile {
  /** The modification time and size, to detect changes. */
  readonly changeStamp: string;
  readonly crl: Crl | null;
}

export interface LocalCrls {
  /** The CRLs with this issuer name, plus all indirect CRLs. */
  findByIssuer(issuerKey: string): readonly Crl[];
}

/** `folder` is null if none is configured. */
export function createLocalCrls(folder: string | null, log: Log, nowMs: () => number): LocalCrls {
  let files = new Map<string, CrlFile>();
  let scannedAtMs = Number.NEGATIVE_INFINITY;

  function rescan(directory: string): void {
    if (nowMs() - scannedAtMs < POLL_MS) return;
    scannedAtMs = nowMs();
    try {
      const found = readdirSync(directory, { withFileTypes: true }).filter((entry) => !entry.isDirectory());
      files = new Map(found.map(({ name }) => [name, readFile(join(directory, name), files.get(name), log)]));
    } catch (error) {
      log.warn({ folder: directory, error: (error as Error).message }, 'could not read the CRL folder');
    }
  }

  return {
    findByIssuer(issuerKey) {
      if (folder === null) return [];
      rescan(folder);
      return [...files.values()].flatMap(({ crl }) =>
        crl && (crl.issuer.key === issuerKey || crl.scope.indirect) ? [crl] : [],
      );
    },
  };
}

function readFile(path: string, previous: CrlFile | undefined, log: Log): CrlFile {
  const { mtimeMs, size } = statSync(path);
  const changeStamp = `${mtimeMs} ${size}`;
  if (previous?.changeStamp === changeStamp) return previous;
  try {
    const octets = readFileSync(path);
    return { changeStamp, crl: readCrl(decodeDerOrPem(octets)[0] ?? octets) };
  } catch (error) {
    if (!(error instanceof X509Error)) throw error;
    log.warn({ path, problem: error.message }, 'not a CRL');
    return { changeStamp, crl: previous?.crl ?? null }; // It may be half written, so keep the previous one.
  }
}
