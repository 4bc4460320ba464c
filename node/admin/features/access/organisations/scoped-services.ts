/**
 * What operators of one organisation reach: ports that show and change nothing of another. A topic that is not named here is not
 * there for them; they may call only procedures declared with `scope: 'organisation'`.
 */
import type { StoredEvent } from '#consensus/event-log.ts';
import { auditReader } from '#node/admin/features/audit/log/audit-service.ts';
import {
  type AllTraces,
  type AskGateways,
  allTraces,
} from '#node/admin/features/mail/messages/cluster-traces.ts';
import type { AdminPorts } from '#node/admin/server/api/context.ts';
import type { PortParts } from '#node/admin/server/api/service-deps.ts';
import type { ReadModels } from '#projections/read-models.ts';
import { type Scope, scopeOf } from './scope.ts';
import { scopedCertificates } from './scoped-certificates.ts';
import { scopedDeputies } from './scoped-delegates.ts';
import { namesWithin } from './scoped-directory.ts';
import { mailsWithin, scopedQueue } from './scoped-mail.ts';
import { scopedPolicy } from './scoped-policy.ts';
import { scopedPdf, scopedPeople } from './scoped-users.ts';

export interface Reach {
  readonly ports: AdminPorts;
  readonly trace: AllTraces;
}

export function scopedReach(
  { ports }: Pick<Reach, 'ports'>,
  { models, ledger, past }: Pick<PortParts, 'models' | 'ledger' | 'past'>,
  ask: AskGateways,
): (organisation: string) => Reach {
  return (organisation) => {
    const scope = scopeOf(models, organisation, past?.today);
    const within: Partial<{ [Topic in keyof AdminPorts]: Partial<AdminPorts[Topic]> | null }> = {
      // Of these only the own password is set, by the session.
      operators: { setPassword: ports.operators.setPassword },
      organisations: {
        list: async () => (await ports.organisations.list()).filter(({ name }) => name === organisation),
      },
      tokens: ports.tokens, // Its procedures look at the caller's organisation.
      disclose: ports.disclose,
      queue: scopedQueue(ports.queue, scope),
      directory: { names: async () => namesWithin(models, scope) },
      people: scopedPeople(ports.people, scope),
      deputies: scopedDeputies(ports.deputies, scope),
      certificates: scopedCertificates(ports.certificates, scope),
      policy: scopedPolicy(ports.policy, scope),
      pdf: scopedPdf(ports.pdf, scope),
      audit: auditReader(ledger, models, (event) => isAbout(event, scope, models)),
      past: ports.past,
      mailbox: null,
    };
    const trace = allTraces(ask, mailsWithin(scope));
    return { ports: within as AdminPorts, trace };
  };
}

/** The event changes something of theirs, by the name of its stream. */
function isAbout({ stream }: Pick<StoredEvent, 'stream'>, scope: Scope, models: ReadModels): boolean {
  const [kind = '', id = '', ...more] = stream.split('/');
  switch (kind) {
    case 'organisation':
      return id === scope.organisation;
    case 'policy':
      return id === 'rule-book' && more[0] === scope.organisation;
    case 'person':
    case 'deputy':
    case 'pdf-pair':
      return scope.has(id);
    case 'mail-domain':
    case 'pdf-template':
      return scope.has(`x@${id}`);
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
        ({ facts }) => facts.tokenId === id && facts.organisation === scope.organisation,
      );
    case 'operator':
      return models.operators.get(id)?.organisation === scope.organisation;
    default:
      return false;
  }
}
