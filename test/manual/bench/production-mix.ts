/** The kinds of message in the production mix. No two messages have the same content, so that no cache can flatter a result. */
import { withPdf, withVideo, withWordFile } from './ordinary-files.ts';
import { letterEntity } from './ordinary-mail.ts';
import { HEALTH_RULE, ORDINARY_RULE } from './production-settings.ts';
import { KB, MB, mixSizes } from './sample-messages.ts';

export interface MessageKind {
  readonly title: string;
  /** As in `mixSizes`. */
  readonly sizeBytes: number;
  /** Its attachment goes to a document reader. */
  readonly isDocument?: boolean;
  /** The wizard's rule that takes it. */
  readonly rule: string;
  /** Returns new content. `ending` is the last line of its text, if it has any that a rule can read. */
  create(ending?: string): string | Promise<string>;
}

export const LETTER: MessageKind = {
  title: 'a letter',
  sizeBytes: 20 * KB,
  rule: ORDINARY_RULE,
  create: (ending) => letterEntity(20 * KB, ending),
};

export const MESSAGE_KINDS: readonly MessageKind[] = [
  LETTER,
  { title: 'a PDF', sizeBytes: 300 * KB, isDocument: true, rule: ORDINARY_RULE, create: withPdf },
  {
    title: 'a Word file',
    sizeBytes: 3 * MB,
    isDocument: true,
    rule: ORDINARY_RULE,
    create: (ending) => withWordFile(3 * MB, ending),
  },
  { title: 'a video', sizeBytes: 20 * MB, rule: HEALTH_RULE, create: () => withVideo(20 * MB) },
];

export const createEntity = async (kind: MessageKind, ending?: string): Promise<Buffer> =>
  Buffer.from(await kind.create(ending), 'latin1');

export const createEntities = (kind: MessageKind, count: number): Promise<Buffer[]> =>
  Promise.all(Array.from({ length: count }, () => createEntity(kind)));

export const createMix = (count: number): Promise<Buffer[]> =>
  Promise.all(
    mixSizes(count).map((size) => createEntity(MESSAGE_KINDS.find((kind) => kind.sizeBytes === size)!)),
  );
