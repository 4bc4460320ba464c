/** The channels of alarms. A read model, because they are needed most while the log does not answer. */

import {
  ALARM_CHANNELS_STREAM,
  type AlarmChannelEvent,
  type AlarmChannels,
  alarmChannelsDecider,
} from '#domain/admin/operators/alarm-channels.ts';
import { decodeEvent } from '#domain/kernel/decider.ts';
import type { Projection, RecordedEvent } from './recorded-event.ts';

export class AlarmChannelsProjection implements Projection<AlarmChannels> {
  #channels = alarmChannelsDecider.zero;

  apply(event: RecordedEvent): void {
    if (event.stream !== ALARM_CHANNELS_STREAM) return;
    const decoded = decodeEvent<AlarmChannelEvent>(alarmChannelsDecider, event);
    this.#channels = alarmChannelsDecider.evolve(this.#channels, decoded);
  }

  all(): AlarmChannels {
    return this.#channels;
  }

  save(): AlarmChannels {
    return this.#channels;
  }

  restore(saved: AlarmChannels): void {
    this.#channels = saved;
  }
}
