/**
 * Requests between gateways' admin servers about waiting messages, sent through both `peer` processes as `POST
 * waiting`. Both directions use JSON and are validated on arrival.
 *
 * Roles are checked on the operator's gateway. The gateway that has the message records who acted, and why.
 */

import { z } from 'zod';
import { listApiActions, parseAction, spell } from '#domain/mail/action-spellings.ts';
import type { MessageOutline } from '#domain/mail/quarantine/message-outline.ts';
import type { MessagePreview } from '#domain/mail/quarantine/message-preview.ts';
import { QUARANTINE_KINDS } from '#domain/mail/quarantine/quarantine-kind.ts';
import type { RefusalCode } from '#node/admin/server/api/admin-request.ts';
import { orderInput, PAGE_ROWS_MAX } from '#node/admin/server/api/page-input.ts';
import { definePeerRequest, peerMessageCode } from '#node/cluster/requests/gateway-requests.ts';
import type { CommandResult } from '#node/storage/queue/queue-command.ts';
import { CURSOR_CHARS_MAX } from './pagination.ts';
import type {
  ActionRequest,
  DomainActionRequest,
  QuarantineList,
  QueuedList,
  ReleaseOutcome,
} from './queue-types.ts';

const ID_CHARS_MAX = 200; // Allows for a long gateway name; file names are no longer than this.
const TEXT_CHARS_MAX = 500;

export const messageIdInput = z.string().min(1).max(ID_CHARS_MAX);
const text = z.string().max(TEXT_CHARS_MAX);

const page = {
  /** `next` from the previous page. */
  after: z.string().max(CURSOR_CHARS_MAX).nullish(),
  limit: z.number().int().min(1).max(PAGE_ROWS_MAX).default(100),
};

export const quarantineQuerySchema = z.strictObject({
  search: text.default(''),
  kind: z.enum(QUARANTINE_KINDS).nullable().default(null),
  rule: text.default(''),
  sender: text.default(''),
  recipient: text.default(''),
  beforeMs: z.number().int().nonnegative().nullable().default(null),
  ...page,
  order: orderInput('heldAtMs', 'sender', 'recipients', 'reason'),
  /** The organisation whose rules quarantined the message; any if absent. */
  organisation: text.optional(),
  /** Restricts the list to the gateway that receives the request. */
  isHereOnly: z.boolean().optional(),
});

export const queuedQuerySchema = z.strictObject({
  search: text.default(''),
  domain: text.default(''),
  sender: text.default(''),
  state: z.enum(['waiting', 'stopped']).nullable().default(null),
  ...page,
  order: orderInput('queuedAtMs', 'sender', 'recipients', 'lastAnswer', 'attempts', 'nextAttemptMs'),
  isHereOnly: z.boolean().optional(),
});

export const domainActionInput = z.enum(listApiActions('queue'));
export const queuedActionInput = domainActionInput.exclude(['resume']);
export const quarantineActionInput = z.enum(listApiActions('quarantine'));

const domainActionSchema = z.strictObject({
  act: domainActionInput,
  domain: z.string().min(1).max(255),
  text: text.optional(),
});

const actorSchema = z.strictObject({
  actor: z.string().max(200),
  reason: text,
  requestId: z.string().min(1).max(300),
  atMs: z.number(),
});

const actionSchema = z.strictObject({
  act: z.enum([...quarantineActionInput.options, ...queuedActionInput.options]),
  id: messageIdInput,
  text: text.optional(),
});

type ApiRequest = z.infer<typeof actionSchema>;
type ApiDomainRequest = z.infer<typeof domainActionSchema>;

export const toApiRequest = ({ location, action, id, text }: ActionRequest): ApiRequest => ({
  act: spell(location, action).api as ApiRequest['act'],
  id,
  text,
});

export const fromApiRequest = ({ act, id, text }: ApiRequest): ActionRequest => ({
  ...parseAction('api', act),
  id,
  text,
});

export const toApiDomainRequest = ({ action, domain, text }: DomainActionRequest): ApiDomainRequest => ({
  act: spell('queue', action).api,
  domain,
  text,
});

export const fromApiDomainRequest = ({ act, domain, text }: ApiDomainRequest): DomainActionRequest => ({
  action: parseAction('api', act).action,
  domain,
  text,
});

const candidate = z.object({ id: messageIdInput, recipients: z.array(z.string()).readonly() });

const refusalSchema = z.object({
  refused: z.custom<RefusalCode>((code) => typeof code === 'string'),
  message: z.string(),
  messageCode: peerMessageCode,
});
export type QueueRefusal = z.infer<typeof refusalSchema>;

const orRefusal = <Shape extends z.ZodRawShape>(shape: Shape) => z.union([refusalSchema, z.object(shape)]);

/** The value comes from another gateway of this cluster, so only this one property is checked. */
const objectWithArray = <Value>(property: keyof Value) =>
  z.custom<Value>((value) => Array.isArray((value as Value | null)?.[property]));

export const LIST_QUARANTINED = definePeerRequest(
  'held',
  z.strictObject({ question: quarantineQuerySchema }),
  orRefusal({ held: objectWithArray<QuarantineList>('rows') }),
);

export const LIST_QUEUED = definePeerRequest(
  'queued',
  z.strictObject({ question: queuedQuerySchema }),
  orRefusal({ queued: objectWithArray<QueuedList>('domains') }),
);

export const ACT_ON_DOMAIN = definePeerRequest(
  'domain-act',
  z.strictObject({ request: domainActionSchema, by: actorSchema }),
  orRefusal({ done: z.literal(true), messages: z.custom<CommandResult>().nullish() }),
);

/** Lists the messages whose ID begins with `typed`, in the queue or the quarantine (`held`). */
export const FIND_CANDIDATES = definePeerRequest(
  'candidates',
  z.strictObject({ where: z.enum(['queued', 'held']), typed: messageIdInput }),
  orRefusal({ candidates: z.array(candidate) }),
);

export const GET_OUTLINE = definePeerRequest(
  'outline',
  z.strictObject({ holdId: messageIdInput }),
  orRefusal({ outline: objectWithArray<MessageOutline>('parts') }),
);

export const GET_PREVIEW = definePeerRequest(
  'preview',
  z.strictObject({ holdId: messageIdInput, by: actorSchema }),
  orRefusal({ preview: objectWithArray<MessagePreview>('parts') }),
);

export const ACT_ON_MESSAGE = definePeerRequest(
  'act',
  z.strictObject({ request: actionSchema, by: actorSchema }),
  orRefusal({ done: z.literal(true), outcome: z.custom<ReleaseOutcome>().optional() }),
);
