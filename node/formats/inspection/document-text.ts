/** The text of one file, for an operator's preview. */
import type { UnreadableCause } from '#domain/policy/content/inspection.ts';
import { createBudgetedReader } from './document-budget.ts';
import { createMessageLimits, FILE_BYTES_MAX } from './limits.ts';
import type { DocumentPort } from './port.ts';

interface DocumentText {
  readonly text: string;
  /** The text was truncated. */
  readonly isCut: boolean;
  readonly unreadable: readonly UnreadableCause[];
}

/** Rejects with the code `unavailable` if no process can read it. */
export async function extractDocumentText(
  bytes: Uint8Array,
  charactersMax: number,
  port: DocumentPort,
): Promise<DocumentText> {
  if (bytes.length > FILE_BYTES_MAX) return { text: '', isCut: false, unreadable: ['too-large'] };
  const read = createBudgetedReader(port, createMessageLimits());
  const { text = '', unreadable } = await read(
    { bytes, isText: false, depth: 0 },
    { kind: 'text', charactersMax },
  );
  return { text: text.slice(0, charactersMax), isCut: text.length > charactersMax, unreadable };
}
