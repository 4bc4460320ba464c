/** The question whether a certificate is revoked, and who may know it. */
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import type { FetchedLists } from './fetched-lists.ts';
import type { KnownAuthorities } from './known-authorities.ts';
import type { LocalLists } from './local-lists.ts';
import type { Responders } from './responders.ts';

export interface StatusPorts {
  readonly authorities: Pick<KnownAuthorities, 'statusOf' | 'pool'>;
  readonly local: LocalLists;
  readonly lists: FetchedLists;
  readonly responders: Responders;
  readonly nowMs: () => number;
}

export interface StatusQuestion {
  readonly certificate: X509Certificate;
  readonly issuer: X509Certificate;
  /** Of the path: who signs a list must stand below it, too. */
  readonly anchor: X509Certificate;
  readonly others: readonly X509Certificate[];
}
