/** Deputies as the operators of one organisation see and appoint them. */

import type { DelegatesService } from '#node/admin/features/users/users/delegates-service.ts';
import { notFound, type Scope } from './scope.ts';

const NO_PERSON = 'There is no person with this address.';

export function scopedDelegates(deputies: DelegatesService, scope: Scope): DelegatesService {
  const ours = (...addresses: string[]): void => {
    if (!addresses.every(scope.hasTyped)) throw notFound(NO_PERSON);
  };
  return {
    list: async () => (await deputies.list()).filter(({ address }) => scope.has(address)),
    async appoint(request, by) {
      ours(request.address, request.deputy);
      await deputies.appoint(request, by);
    },
    async dismiss(request, by) {
      ours(request.address);
      await deputies.dismiss(request, by);
    },
  };
}
