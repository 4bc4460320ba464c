/** Tokens of the API for machines. Those of an operator end when the operator is disabled, and do not come back. */

import { type ApiToken, type ApiTokenEvent, apiTokenDecider } from '#domain/admin/api-tokens/api-token.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

export type KnownApiToken = Exclude<ApiToken, { status: 'absent' }> & { readonly makerDisabled: boolean };

export class ApiTokensProjection implements Projection<ReadonlyMap<string, KnownApiToken>> {
  readonly #all = new Map<string, KnownApiToken>();

  apply(event: RecordedEvent): void {
    if (event.kind === 'OperatorDisabled') {
      for (const [id, token] of this.#all)
        if (token.facts.maker === event.stream) this.#all.set(id, { ...token, makerDisabled: true });
    }
    const id = streamId(event, 'api-token');
    if (id === null) return;
    const before = this.#all.get(id);
    const change = decodeEvent<ApiTokenEvent>(apiTokenDecider, event);
    const after = apiTokenDecider.evolve(before ?? apiTokenDecider.zero, change);
    if (after.status !== 'absent')
      this.#all.set(id, { ...after, makerDisabled: before?.makerDisabled ?? false });
  }

  save(): ReadonlyMap<string, KnownApiToken> {
    return this.#all;
  }

  restore(saved: ReadonlyMap<string, KnownApiToken>): void {
    refill(this.#all, saved);
  }

  /** Oldest first. */
  all(): Iterable<KnownApiToken> {
    return this.#all.values();
  }
}
