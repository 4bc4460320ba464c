/**
 * The gateway at one position of the log as an auditor asks for it: everything that decides about mail, as rows for
 * JSON. No secret and no password hash is in it.
 */
import type { RuleBook } from '#domain/policy/rule-book.ts';
import type { ReadModels } from './read-models.ts';
import { SECTION_ROWS } from './section-rows.ts';
import { SettingStreams } from './setting-streams.ts';
import type { StateRow } from './state-row.ts';

export type StateSection = keyof typeof SECTION_ROWS;
export const STATE_SECTIONS = Object.keys(SECTION_ROWS) as readonly StateSection[];

export interface GatewayState extends Readonly<Record<StateSection, readonly StateRow[]>> {
  /** Decimal; of the last event that counts. */
  readonly position: string;
  /** The common one; those of organisations are among `rules`. */
  readonly ruleBook: {
    readonly position: string;
    readonly atMs: number;
    readonly by: string;
    readonly reason: string;
    readonly book: RuleBook;
  } | null;
}

export function sectionRows(
  section: StateSection,
  { models, settings }: { readonly models: ReadModels; readonly settings: SettingStreams },
): readonly StateRow[] {
  return SECTION_ROWS[section](models, settings);
}

export function gatewayState(models: ReadModels, settings = new SettingStreams()): GatewayState {
  const { published } = models.policy;
  const sections = STATE_SECTIONS.map((section) => [section, sectionRows(section, { models, settings })]);
  return {
    position: String(models.position),
    ruleBook: published && { ...published, position: String(published.position) },
    ...(Object.fromEntries(sections) as Record<StateSection, readonly StateRow[]>),
  };
}
