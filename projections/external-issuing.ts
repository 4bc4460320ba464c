/** The external issuers, and our users' certificate requests to them. */

import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  EXTERNAL_ISSUERS_STREAM,
  type ExternalIssuers,
  externalIssuersDecider,
} from '#domain/pki/certificates/external-issuers.ts';
import {
  type ExternalRequest,
  type ExternalRequestEvent,
  externalRequestDecider,
} from '#domain/pki/certificates/external-request.ts';
import { evolve } from './folds.ts';
import { type Projection, type RecordedEvent, refill, streamId } from './recorded-event.ts';

interface SavedIssuing {
  readonly issuers: ExternalIssuers;
  readonly requests: ReadonlyMap<string, ExternalRequest>;
}

export class ExternalIssuingProjection implements Projection<SavedIssuing> {
  issuers: ExternalIssuers = externalIssuersDecider.zero;
  readonly #requests = new Map<string, ExternalRequest>();

  apply(event: RecordedEvent): void {
    if (event.stream === EXTERNAL_ISSUERS_STREAM) {
      this.issuers = evolve(externalIssuersDecider, this.issuers, event);
      return;
    }
    const address = streamId(event, 'external-request');
    if (address === null) return;
    const change = decodeEvent<ExternalRequestEvent>(externalRequestDecider, event);
    if (change.type === 'ExternalRequestErased') this.#requests.delete(address);
    else this.#requests.set(address, externalRequestDecider.evolve(this.requestOf(address), change));
  }

  /** `address` must be canonical and in lower case. */
  requestOf(address: string): ExternalRequest {
    return this.#requests.get(address) ?? externalRequestDecider.zero;
  }

  /** By address. */
  get requests(): ReadonlyMap<string, ExternalRequest> {
    return this.#requests;
  }

  save(): SavedIssuing {
    return { issuers: this.issuers, requests: this.#requests };
  }

  restore(saved: SavedIssuing): void {
    this.issuers = saved.issuers;
    refill(this.#requests, saved.requests);
  }
}
