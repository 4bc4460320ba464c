/** REST API tokens. Disabling an operator permanently invalidates their tokens. */

import { type ApiToken, apiTokenDecider } from '#domain/admin/api-tokens/api-token.ts';
import { evolve, TableProjection } from './folds.ts';
import { type RecordedEvent, streamId } from './recorded-event.ts';

/** `isCreatorDisabled`: the operator who created the token has been disabled. */
export type KnownApiToken = Exclude<ApiToken, { status: 'absent' }> & { readonly isCreatorDisabled: boolean };

export class ApiTokensProjection extends TableProjection<KnownApiToken> {
  apply(event: RecordedEvent): void {
    if (event.kind === 'OperatorDisabled') {
      for (const [id, token] of this.rows)
        if (token.details.maker === event.stream) this.rows.set(id, { ...token, isCreatorDisabled: true });
    }
    const id = streamId(event, 'api-token');
    if (id === null) return;
    const before = this.rows.get(id);
    const after = evolve(apiTokenDecider, before ?? apiTokenDecider.initialState, event);
    if (after.status !== 'absent')
      this.rows.set(id, { ...after, isCreatorDisabled: before?.isCreatorDisabled ?? false });
  }

  /** The operator's tokens that are neither revoked, expired nor invalidated. */
  listActiveTokens(operator: string, now: number): KnownApiToken[] {
    return [...this.rows.values()].filter(
      ({ status, isCreatorDisabled, details }) =>
        details.maker === `operator/${operator}` &&
        status === 'made' &&
        !isCreatorDisabled &&
        now < details.until,
    );
  }

  /** Oldest first. */
  all(): Iterable<KnownApiToken> {
    return this.rows.values();
  }
}
