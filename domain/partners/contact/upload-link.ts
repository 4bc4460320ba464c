/**
 * A link with which one external address can send messages and files to one of our users, without an account. Stream
 * `upload-link/<id>`. The id is a digest of the link's token, which is not recorded.
 */
import { accept, type Decider, type Instant, refuse, type Timed } from '#domain/kernel/decider.ts';

export const UPLOAD_LINK = 'upload-link';

export const uploadLinkStream = (id: string): string => `${UPLOAD_LINK}/${id}`;

interface UploadLinkDetails {
  /** The user who receives the uploads. */
  readonly owner: string;
  /** The external address that the link is for. Uploads arrive from it. */
  readonly issuedTo: string;
  readonly expiresAt: Instant;
}

export interface UploadLink extends UploadLinkDetails {
  readonly createdAt: Instant;
  readonly revokedAt: Instant | null;
}

export type UploadLinkState = 'active' | 'expired' | 'revoked';

export function uploadLinkState({ revokedAt, expiresAt }: UploadLink, at: Instant): UploadLinkState {
  if (revokedAt !== null) return 'revoked';
  return at < expiresAt ? 'active' : 'expired';
}

type UploadLinkCommand = Timed<
  ({ type: 'CreateUploadLink' } & UploadLinkDetails) | { type: 'RevokeUploadLink' | 'EraseUploadLink' }
>;
export type UploadLinkEvent = Timed<
  ({ type: 'UploadLinkCreated' } & UploadLinkDetails) | { type: 'UploadLinkRevoked' | 'UploadLinkErased' }
>;

export const uploadLinkDecider: Decider<UploadLinkCommand, UploadLinkEvent, UploadLink | null, 'unknown'> = {
  initialState: null,
  schemas: { UploadLinkCreated: 1, UploadLinkRevoked: 1, UploadLinkErased: 1 },
  decide(command, link) {
    const { at } = command;
    if (command.type === 'CreateUploadLink')
      return link === null ? accept({ ...command, type: 'UploadLinkCreated' }) : accept();
    if (link === null) return refuse('unknown');
    if (command.type === 'EraseUploadLink') return accept({ type: 'UploadLinkErased', at });
    return link.revokedAt === null ? accept({ type: 'UploadLinkRevoked', at }) : accept();
  },
  evolve(link, event) {
    if (event.type === 'UploadLinkCreated') {
      const { owner, issuedTo, expiresAt, at } = event;
      return { owner, issuedTo, expiresAt, createdAt: at, revokedAt: null };
    }
    return event.type === 'UploadLinkRevoked' && link ? { ...link, revokedAt: event.at } : null;
  },
};
