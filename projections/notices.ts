/** The words of notices that mail domains have of their own. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  ALL_DOMAINS,
  type NoticeTemplate,
  type NoticeTemplateEvent,
  noticeTemplateDecider,
} from '#domain/partners/notices/notice-template.ts';
import { FIRST_ORGANISATION } from '#domain/users/organisation.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

export class NoticesProjection implements Projection<ReadonlyMap<string, NoticeTemplate>> {
  readonly #templates = new Map<string, NoticeTemplate>();

  apply(event: RecordedEvent): void {
    const domain = streamId(event, 'notice-template');
    if (domain === null) return;
    const change = decodeEvent<NoticeTemplateEvent>(noticeTemplateDecider, event);
    const after = noticeTemplateDecider.evolve(this.#templates.get(domain) ?? null, change);
    if (after === null) this.#templates.delete(domain);
    else this.#templates.set(domain, after);
  }

  save(): ReadonlyMap<string, NoticeTemplate> {
    return this.#templates;
  }

  restore(saved: ReadonlyMap<string, NoticeTemplate>): void {
    refill(this.#templates, saved);
  }

  /**
   * Of the domain of this address; else that of all domains; undefined: everything is built in. What is written for all domains
   * speaks for the first organisation: no other has it.
   */
  templateFor(address: string, organisation: string | null): NoticeTemplate | undefined {
    const domain = address.slice(address.lastIndexOf('@') + 1);
    const isFirst = (organisation ?? FIRST_ORGANISATION) === FIRST_ORGANISATION;
    return this.#templates.get(domain) ?? (isFirst ? this.#templates.get(ALL_DOMAINS) : undefined);
  }

  /** By domain, `*` for all others. */
  templates(): Iterable<[string, NoticeTemplate]> {
    return this.#templates;
  }
}
