/** What the ports about our own authorities are made of. */

import type { QueryGateways } from '#node/admin/features/mail/messages/cluster-traces.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { CertificateAuthority } from '#node/pki/ca/certificate-authority.ts';

export interface AuthoritiesDeps extends ServiceDeps {
  readonly authority: CertificateAuthority;
  /** What they have seen with mail. */
  readonly askGateways: QueryGateways;
}
