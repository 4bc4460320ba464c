/** Who may connect and what they may say: connection rules, and limits for all connections. */

import { DOOR_STREAM, type Door, doorDecider } from '#domain/mail/connection-rules/connection-policy.ts';
import { StreamProjection } from './folds.ts';

export class DoorProjection extends StreamProjection<Door> {
  constructor() {
    super(DOOR_STREAM, doorDecider);
  }

  get rules(): Door['rules'] {
    return this.state.rules;
  }

  get limits(): Door['limits'] {
    return this.state.limits;
  }

  /** Grows with every change of the rules. */
  get version(): number {
    return this.state.version;
  }
}
