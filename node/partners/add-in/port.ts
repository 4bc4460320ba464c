/** The mail add-in's interface to its back end in the `protect` process (docs/reference/mail-add-in.md). */

import { z } from 'zod';
import type { PreviewResult } from '#domain/policy/analysis/preview-result.ts';
import type { SenderQuestion } from '#domain/policy/questions.ts';
import type { Branding } from '#node/partners/page-kit/branding.ts';
import type { RequestSchemas } from '#node/platform/ipc/validated-calls.ts';

export const OUTLOOK_MANIFEST = 'outlook.xml';
export const THUNDERBIRD_EXTENSION = 'sealgate.xpi';

export interface AddInSite {
  /** The public URL of the add-in's files, with a trailing slash. */
  readonly base: string;
  /** A GUID that is the same on every gateway of the cluster. */
  readonly id: string;
  /** The host name serves nothing but the add-in. Otherwise it is the portal's. */
  readonly hasOwnHost: boolean;
  /** On the portal's host name, the mail domain that contains it. Exchange Server's pages may be there too. */
  readonly domain?: string | undefined;
  readonly branding: Branding;
}

export interface Draft {
  readonly from: string;
  readonly to: readonly string[];
  readonly cc: readonly string[];
  readonly bcc: readonly string[];
  readonly subject: string;
  /** The Encrypt button is on. */
  readonly encrypt: boolean;
  /** It is a reply or a forward, even if its subject does not say so. */
  readonly reply?: boolean | undefined;
}

/** Its `recipient` is spelled as in the draft. */
export type PreviewQuestion = SenderQuestion & {
  /** The confirmation code. */
  readonly code: string;
  /** False if the sender is asked only for some contents of the message. */
  readonly isCertain: boolean;
};

export interface Preview {
  readonly recipients: readonly { readonly address: string; readonly result: PreviewResult }[];
  /** The value of `X-Sealgate-Encrypt` that the message must carry. */
  readonly header: string | null;
  /** What the gateway may ask the sender. Null if the recipients could not be checked. */
  readonly questions: readonly PreviewQuestion[] | null;
}

export interface AddInRefusal {
  readonly error:
    | 'invalid'
    | 'wrong-code'
    | 'too-many-recipients'
    | 'signed-out'
    | 'not-your-address'
    | 'disabled'
    | 'rate-limited'
    | 'unavailable';
  /** For `rate-limited`. */
  readonly waitMs?: number;
}

/** `peer` is the client's IP address. Calls reject while a process is restarting. */
export interface AddInBackend {
  /** `host` is the request's host name, in lower case. Null while the add-in is not offered. */
  addInSite(request: { host: string }): Promise<AddInSite | null>;
  addInStatus(request: {
    domain: string;
  }): Promise<{ readonly button: boolean; readonly preview: boolean } | AddInRefusal>;
  addInCode(request: { address: string; peer: string }): Promise<Record<string, never> | AddInRefusal>;
  addInToken(request: {
    address: string;
    code: string;
    peer: string;
  }): Promise<{ readonly token: string } | AddInRefusal>;
  addInPreview(request: Draft & { token: string }): Promise<Preview | AddInRefusal>;
}

const address = z.string().max(320);
const addresses = z.array(address);
const peer = z.string().max(64);

/** Unknown fields are ignored, because an installed client may be newer than a gateway. */
export const ADD_IN_REQUESTS: RequestSchemas<AddInBackend> = {
  addInSite: z.object({ host: z.string() }),
  addInStatus: z.object({ domain: address }),
  addInCode: z.object({ address, peer }),
  addInToken: z.object({ address, code: z.string().max(40), peer }),
  addInPreview: z.object({
    token: z.string().max(2000),
    from: address,
    to: addresses,
    cc: addresses,
    bcc: addresses,
    subject: z.string().max(4000),
    encrypt: z.boolean(),
    reply: z.boolean().optional(),
  }),
};
