/**
 * Certificates and keys of one organisation's users. External certificates are shared and reveal who corresponds with
 * whom, so only gateway-wide operators see them.
 */

import type { CertificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import type { CertificateRow } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { paginate } from '#node/admin/server/api/service-deps.ts';
import { notFound, type Scope } from './scope.ts';
import { unpaged } from './scoped-users.ts';

type ScopedCertificates = Pick<
  CertificatesService,
  'list' | 'get' | 'export' | 'revoke' | 'renewKey' | 'createKeys'
>;

export function scopedCertificates(certificates: CertificatesService, scope: Scope): ScopedCertificates {
  const isInScope = ({ kind, addresses }: CertificateRow): boolean =>
    kind === 'own' && addresses.length > 0 && addresses.every(scope.has);
  const get: CertificatesService['get'] = async (id) => {
    const found = await certificates.get(id);
    return found && isInScope(found) ? found : null;
  };
  const requireInScope = async (id: string): Promise<void> => {
    if ((await get(id)) === null) throw notFound('There is no such certificate or key.');
  };
  return {
    get,
    async list(request) {
      const { rows } = await certificates.list(unpaged(request));
      return paginate(rows.filter(isInScope), { ...request, order: undefined }); // Already sorted.
    },
    async export(request) {
      await requireInScope(request.id);
      return certificates.export(request);
    },
    async revoke(request, by) {
      await requireInScope(request.id);
      await certificates.revoke(request, by);
    },
    async renewKey(request, by) {
      await requireInScope(request.id);
      await certificates.renewKey(request, by);
    },
    async createKeys(request, by) {
      if (!scope.hasTyped(request.address)) throw notFound('There is no user with this address.');
      return certificates.createKeys(request, by);
    },
  };
}
