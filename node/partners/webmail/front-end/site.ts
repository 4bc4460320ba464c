/** What the routes of the front end share. */
import type { FastifyRequest } from 'fastify';
import { DEFAULT_BRANDING, type PageContext } from '#node/partners/page-kit/frame.ts';
import { relativeRoot } from '#node/partners/page-kit/http.ts';
import type { CountedRequest, FrontEndParent, SessionHandle } from './front-end-calls.ts';
import { deriveMailboxName, networkDigest, type Visitors } from './visitor.ts';

export interface Site {
  readonly parent: FrontEndParent;
  readonly visitors: Visitors;
  getSession(request: FastifyRequest): Promise<SessionHandle | null>;
  /** `domain` is the mail domain or address whose branding the page has. */
  buildPageContext(request: FastifyRequest, returnPath: string | null, domain?: string): Promise<PageContext>;
}

export function createSite(parent: FrontEndParent, visitors: Visitors): Site {
  return {
    parent,
    visitors,
    async getSession(request) {
      const cookieDigest = visitors.getBrowserDigest(request);
      return cookieDigest === '' ? null : parent.session({ cookieDigest });
    },
    async buildPageContext(request, returnPath, domain) {
      const language = visitors.getLanguage(request);
      const branding = await parent.branding({ language, host: request.host, domain });
      return { language, branding: branding ?? DEFAULT_BRANDING, root: relativeRoot(request), returnPath };
    },
  };
}

/** Returns null if no gateway has connected yet. */
export const getSharedSettings = ({ parent }: Pick<Site, 'parent'>) => parent.getSharedSettings({});

/** Counts a request for a code or a new password against the address and the visitor's network. */
export const countRequest = (
  { parent }: Site,
  { ip }: FastifyRequest,
  { nameKey }: { readonly nameKey: string },
  address: string,
): Promise<CountedRequest> =>
  parent.countRequest({
    mailbox: deriveMailboxName(address, nameKey),
    network: networkDigest(ip, nameKey),
  });
