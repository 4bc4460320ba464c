/** The rule book of one organisation, for its own operators: whatever they ask for, it is theirs. */

import type { PolicyService } from '#node/admin/features/policy/rules/policy-service.ts';
import { notFound, type Scope } from './scope.ts';

export function scopedPolicy(policy: PolicyService, { organisation }: Scope): PolicyService {
  const theirs = <R extends { readonly organisation?: string | undefined }>(request: R) => {
    if (request.organisation !== undefined && request.organisation !== organisation)
      throw notFound('There is no organisation of this name.');
    return { ...request, organisation };
  };
  return {
    state: async (request = {}) => policy.state(theirs(request)),
    saveDraft: async (request, by) => policy.saveDraft(theirs(request), by),
    discardDraft: async (request, by) => policy.discardDraft(theirs(request), by),
    publish: async (request, by) => policy.publish(theirs(request), by),
    schedule: async (request, by) => policy.schedule(theirs(request), by),
    before: async (request) => policy.before(theirs(request)),
    undo: async (request, by) => policy.undo(theirs(request), by),
    explain: async (request) => policy.explain({ ...theirs(request), isScoped: true }),
  };
}
