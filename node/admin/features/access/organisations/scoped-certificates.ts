/**
 * Certificates and keys of one organisation's users. External certificates are shared and reveal who corresponds with
 * whom, so only gateway-wide operators see them.
 */

import type { CertificatesService } from '#node/admin/features/pki/certificates/certificates-service.ts';
import type { CertificateRow } from '#node/admin/features/pki/certificates/certificates-types.ts';
import { paginate, unpaged } from '#node/admin/server/api/list-rows.ts';
import { notFound, type Scope } from './scope.ts';

type ScopedCertificates = Pick<
  CertificatesService,
  'list' | 'listByOwner' | 'get' | 'export' | 'revoke' | 'renewKey' | 'createKeys'
>;

export function scopedCertificates(certificates: CertificatesService, scope: Scope): ScopedCertificates {
  const isInScope = ({ kind, addresses }: CertificateRow): boolean =>
    kind === 'own' && addresses.length > 0 && addresses.every(scope.has);
  const get: CertificatesService['get'] = async (id) => {
    const certificate = await certificates.get(id);
    return certificate && isInScope(certificate) ? certificate : null;
  };
  const requireInScope = async (id: string): Promise<void> => {
    if ((await get(id)) === null) throw notFound('certificates.notFound');
  };
  return {
    get,
    async list(request) {
      const { rows } = await certificates.list(unpaged(request));
      return paginate(rows.filter(isInScope), { ...request, order: undefined }); // Already sorted.
    },
    listByOwner: async (request) => (await certificates.listByOwner(request)).filter(isInScope),
    async export(request) {
      await requireInScope(request.id);
      return certificates.export(request);
    },
    async revoke(request, actor) {
      await requireInScope(request.id);
      return certificates.revoke(request, actor);
    },
    async renewKey(request, actor) {
      await requireInScope(request.id);
      await certificates.renewKey(request, actor);
    },
    async createKeys(request, actor) {
      if (!scope.hasRawAddress(request.address)) throw notFound('users.notFound');
      return certificates.createKeys(request, actor);
    },
  };
}
