/** The status shown on the consoles. One process collects and writes it; each console reads it. */
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';

/** In memory, and accessible only to root. */
export const RUN_FOLDER = '/run/sealgate-console';
export const STATUS_FILE = `${RUN_FOLDER}/situation.json`;

export interface AdminUiEndpoint {
  readonly address: string;
  readonly port: number;
  /** The SHA-256 of the certificate currently served, or null without TLS. */
  readonly fingerprint: string | null;
}

export interface ConsoleStatus {
  /** IPv4 addresses, excluding loopback. */
  readonly addresses: readonly string[];
  /** Null if the admin UI is not responding or not yet ready for the first sign-in. */
  readonly page: AdminUiEndpoint | null;
  readonly firstPassword: string | null;
  /** The machine runs only a webmail server, which has no admin UI. */
  readonly isWebmailOnly?: true;
}

/** Returns null while the machine is waiting for DHCP. */
export const readStatus = (): ConsoleStatus | null =>
  JSON.parse(readTextIfExists(STATUS_FILE) ?? 'null') as ConsoleStatus | null;
