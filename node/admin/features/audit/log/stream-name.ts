/** Whom or what an event is about, where its stream has only an id: an auditor asks whose key it was. */
import { findCertificate } from '#node/admin/features/pki/certificates/known-certificates.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** Empty where the stream says it itself, or nobody knows. */
export function streamDisplayName(models: ReadModels, stream: string): string {
  const id = stream.slice(stream.indexOf('/') + 1);
  switch (stream.slice(0, stream.indexOf('/'))) {
    case 'certificate':
    case 'anchor': {
      const facts = findCertificate(models, id)?.facts;
      return facts?.addresses.join(', ') || (facts?.subject ?? '');
    }
    case 'openpgp': {
      const facts = models.partnerKeys.get(id)?.facts;
      return facts?.addresses.join(', ') || (facts?.userIds[0] ?? '');
    }
    case 'key':
    case 'key-export': {
      const owner = models.ownKeys.get(id)?.facts.owner;
      if (owner?.kind === 'authority') return `authority ${owner.id}`;
      return owner?.address ?? '';
    }
    default:
      return '';
  }
}
