/** A recurring ACME order for a server's certificate, stored in a local file with its secrets sealed. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Layout } from '#node/platform/config/layout.ts';
import { readTextIfExists } from '#node/platform/files/read-if-exists.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import type { AcmeRequest, ServerName } from './server-certificates-types.ts';

export interface AcmeOrder
  extends Pick<AcmeRequest, 'directory' | 'names' | 'contact' | 'challengePort' | 'challengeAddress'> {
  /** The ID of the request that created it. */
  readonly id: string;
  /** PEM. */
  readonly trust: string | null;
  /** The account key, as a token that only `keys` can decrypt. The external account's key in `user` is sealed too. */
  readonly key: string;
  readonly user: { readonly name: string; readonly password: string } | null;
  readonly dueAtMs: number;
  /** Whether the CA has issued a certificate for this order before. */
  readonly hasIssued: boolean;
  /** Consecutive failed attempts. `problem` is empty if there are none. */
  readonly failures: number;
  readonly problem: string;
}

const fileOf = (layout: Layout, server: ServerName): string =>
  join(layout.serverCertificates, `${server}.acme.json`);

export const readAcmeOrder = (layout: Layout, server: ServerName): AcmeOrder | null =>
  JSON.parse(readTextIfExists(fileOf(layout, server)) ?? 'null') as AcmeOrder | null;

/** Null deletes the order. */
export function saveAcmeOrder(layout: Layout, server: ServerName, order: AcmeOrder | null): void {
  if (order === null) rmSync(fileOf(layout, server), { force: true });
  else writeDurable(fileOf(layout, server), JSON.stringify(order));
}
