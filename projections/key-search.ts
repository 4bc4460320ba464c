/** Where keys of partners are looked for. */

import { KEY_SEARCH_STREAM, type KeySearch, keySearchDecider } from '#domain/pki/partners/key-search.ts';
import { StreamProjection } from './folds.ts';

export class KeySearchProjection extends StreamProjection<KeySearch> {
  constructor() {
    super(KEY_SEARCH_STREAM, keySearchDecider);
  }

  get search(): KeySearch {
    return this.state;
  }
}
