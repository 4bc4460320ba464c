/** A standing order for a server's certificate at an ACME authority, in a file of this machine. Its secrets are sealed. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { AcmeRequest, ServerName } from './server-certificates-types.ts';

export interface AcmeOrder
  extends Pick<AcmeRequest, 'directory' | 'names' | 'contact' | 'challengePort' | 'challengeAddress'> {
  /** Of the request that gave it. */
  readonly id: string;
  /** PEM. */
  readonly trust: string | null;
  /** Tokens that only `keys` opens: the account's key, and the key of the external account. */
  readonly key: string;
  readonly user: { readonly name: string; readonly password: string } | null;
  readonly dueAtMs: number;
  /** The authority has issued for it before. */
  readonly hasIssued: boolean;
  /** Of the last attempts, in a row; `problem` is empty without one. */
  readonly failures: number;
  readonly problem: string;
}

const fileOf = (layout: Layout, server: ServerName): string =>
  join(layout.serverCertificates, `${server}.acme.json`);

export const readAcmeOrder = (layout: Layout, server: ServerName): AcmeOrder | null =>
  JSON.parse(readTextIfExists(fileOf(layout, server)) ?? 'null') as AcmeOrder | null;

/** Null: there is none any more. */
export function saveAcmeOrder(layout: Layout, server: ServerName, order: AcmeOrder | null): void {
  if (order === null) rmSync(fileOf(layout, server), { force: true });
  else writeDurable(fileOf(layout, server), JSON.stringify(order));
}
