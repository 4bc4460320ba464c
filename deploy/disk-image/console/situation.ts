/** What the consoles show. One process finds it out and writes it; each console reads it. */
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';

/** In memory, and for root alone. */
export const RUN_FOLDER = '/run/sealgate-console';
export const SITUATION_FILE = `${RUN_FOLDER}/situation.json`;

export interface AdminPage {
  readonly address: string;
  readonly port: number;
  /** SHA-256 of the certificate that it shows now; null: it speaks no TLS. */
  readonly fingerprint: string | null;
}

export interface Situation {
  /** IPv4, without the loopback. */
  readonly addresses: readonly string[];
  /** Null: it does not answer, or is not ready for its first visitor. */
  readonly page: AdminPage | null;
  readonly firstPassword: string | null;
}

/** Null: the machine still waits for DHCP. */
export const readSituation = (): Situation | null =>
  JSON.parse(readTextIfExists(SITUATION_FILE) ?? 'null') as Situation | null;
