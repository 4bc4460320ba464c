/** Selects the events of the audit log that one organisation's operators may see. */

import type { StoredEvent } from '#consensus/event-log.ts';
import type { ReadModels } from '#projections/read-models.ts';
import type { Scope } from './scope.ts';

/** Whether the event concerns the organisation, judging by its stream name. */
export function concernsOrganisation(
  { stream }: Pick<StoredEvent, 'stream'>,
  scope: Scope,
  models: ReadModels,
): boolean {
  const [kind = '', id = '', ...rest] = stream.split('/');
  switch (kind) {
    case 'organisation':
      return id === scope.organisation;
    case 'policy':
      return id === 'rule-book' && rest[0] === scope.organisation;
    case 'person':
    case 'deputy':
    case 'pdf-pair':
      return scope.has(id);
    case 'mail-domain':
    case 'pdf-template':
      return scope.ownsDomain(id);
    case 'key': {
      const owner = models.ownKeys.get(id)?.facts.owner;
      return owner?.kind === 'person' && scope.has(owner.address);
    }
    case 'certificate': {
      const facts = models.certificates.get(id)?.facts;
      return (
        facts != null &&
        facts.keyId !== null &&
        facts.addresses.length > 0 &&
        facts.addresses.every(scope.has)
      );
    }
    case 'api-token':
      return [...models.apiTokens.all()].some(
        ({ details }) => details.tokenId === id && details.organisation === scope.organisation,
      );
    case 'approval':
      return models.approvals.get(id)?.organisation === scope.organisation;
    case 'operator':
      return models.operators.get(id)?.organisation === scope.organisation;
    default:
      return false;
  }
}
