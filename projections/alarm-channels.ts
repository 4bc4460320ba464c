/** The channels of alarms. A read model, because they are needed most while the log does not answer. */

import {
  ALARM_CHANNELS_STREAM,
  type AlarmChannels,
  alarmChannelsDecider,
} from '#domain/admin/operators/alarm-channels.ts';
import { StreamProjection } from './folds.ts';

export class AlarmChannelsProjection extends StreamProjection<AlarmChannels> {
  constructor() {
    super(ALARM_CHANNELS_STREAM, alarmChannelsDecider);
  }

  all(): AlarmChannels {
    return this.state;
  }
}
