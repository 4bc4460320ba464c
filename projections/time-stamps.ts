/** The authorities that stamp our signatures with the time. */

import {
  TIME_STAMP_STREAM,
  type TimeStampServers,
  timeStampDecider,
} from '#domain/pki/certificates/time-stamp-servers.ts';
import { StreamProjection } from './folds.ts';

export class TimeStampsProjection extends StreamProjection<TimeStampServers> {
  constructor() {
    super(TIME_STAMP_STREAM, timeStampDecider);
  }

  get servers(): TimeStampServers['servers'] {
    return this.state.servers;
  }

  /** Grows with every change. */
  get version(): number {
    return this.state.version;
  }
}
