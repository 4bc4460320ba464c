/** Decides whether a ticket or an upload link entitles its holder to write, and admits messages within the limits. */
import { getDomain } from '#domain/formats/address/address.ts';
import { DAY_MS } from '#domain/kernel/time-units.ts';
import { uploadLinkState } from '#domain/partners/contact/upload-link.ts';
import { findSenderName } from '#node/mail/notices/letterhead.ts';
import { createMessageQuota } from '#node/partners/limits/usage-log.ts';
import { UNKNOWN_ACCOUNT } from '#node/partners/webmail/protocol/gateway-request.ts';
import { deriveUploadId } from '#node/partners/webmail/protocol/visitor-links.ts';
import type {
  ADMIT_MESSAGE,
  ParamsOf,
  ResultOf,
  VERIFY_VISITOR_PASS,
  VisitorCredential,
} from '#node/partners/webmail/protocol/visitor-requests.ts';
import type { ContactPorts } from './contact-ports.ts';
import { openVisitorToken, sealVisitorToken } from './visitor-tokens.ts';

const PERMIT_TTL_MS = 30 * DAY_MS; // The message may have to outlast an outage of all gateways.

type PassVerdict = ResultOf<typeof VERIFY_VISITOR_PASS>;

export async function verifyVisitorPass(ports: ContactPorts, pass: VisitorCredential): Promise<PassVerdict> {
  if ('link' in pass) return verifyUploadLink(ports, pass.link);
  const { contact, users } = ports.models;
  const ticket = await openVisitorToken(ports, 'ticket', pass.ticket);
  const mailbox = contact.settings.mailboxes.find(({ address }) => address === ticket?.to);
  if (!ticket || !mailbox || users.findDomain(ticket.to) === null) return { kind: 'closed' };
  return {
    kind: 'open',
    from: ticket.from,
    to: ticket.to,
    name: mailbox.label,
    expiresAtMs: ticket.expiresAtMs,
  };
}

function verifyUploadLink({ models, nowMs }: ContactPorts, token: string): PassVerdict {
  const { contact, users } = models;
  const link = contact.links.get(deriveUploadId(token));
  if (!link) return { kind: 'closed', ...UNKNOWN_ACCOUNT };
  if (users.findDomain(link.owner) === null) return { kind: 'closed' };
  const { issuedTo: from, owner: to, expiresAt: expiresAtMs } = link;
  const isOpen = contact.settings.uploadLinks && uploadLinkState(link, nowMs()) === 'active';
  return isOpen
    ? { kind: 'open', from, to, name: findSenderName(models, to), expiresAtMs }
    : { kind: 'closed', domain: getDomain(to) };
}

type Admit = typeof ADMIT_MESSAGE;

export function createMessageAdmission(
  ports: ContactPorts,
): (params: ParamsOf<Admit>) => Promise<ResultOf<Admit>> {
  const checkQuota = createMessageQuota();
  return async ({ pass, id, sizeBytes, peer, language }) => {
    const opened = await verifyVisitorPass(ports, pass);
    if (opened.kind === 'closed') return opened;
    const { from, to, name } = opened;
    const atMs = ports.nowMs();
    const message = { id, sender: from, recipient: to, peer, atMs, sizeBytes };
    const exceededLimit = checkQuota(ports.models.contact.settings, message);
    if (exceededLimit) return { kind: 'limited', ...exceededLimit };
    const permit = await sealVisitorToken(ports, {
      kind: 'permit',
      place: 'link' in pass ? 'upload-link' : 'contact-page',
      from,
      to,
      name,
      language,
      id,
      sizeBytes,
      peer,
      expiresAtMs: atMs + PERMIT_TTL_MS,
    });
    return { kind: 'admitted', permit };
  };
}
