/**
 * The channels that deliver alerts to operators. They are the same on every gateway.
 *
 * Stream `alarm-channels`.
 */
import { accept, type Decider, refuse, type Timed } from '#domain/kernel/decider.ts';

export const ALERT_CHANNELS_STREAM = 'alarm-channels';

const CHANNELS_MAX = 20; // Kept low because every channel is tried on every poll.

export interface AlertChannel {
  readonly name: string;
  readonly kind: 'mail' | 'webhook' | 'syslog';
  /** An email address, a syslog server's address, or a webhook's origin (its path is often secret). */
  readonly target: string;
  /** The lowest severity that the channel receives. */
  readonly least: 'amber' | 'red';
  /** A webhook's full URL and signing secret, as a sealed token. */
  readonly sealed: string | null;
}

export type AlertChannelCommand = Timed<
  { type: 'SetAlertChannel'; channel: AlertChannel } | { type: 'RemoveAlertChannel'; name: string }
>;

export type AlertChannelEvent = Timed<
  { type: 'AlarmChannelSet'; channel: AlertChannel } | { type: 'AlarmChannelRemoved'; name: string }
>;

export type AlertChannelList = readonly AlertChannel[];

export const alertChannelsDecider: Decider<
  AlertChannelCommand,
  AlertChannelEvent,
  AlertChannelList,
  'too-many'
> = {
  initialState: [],
  schemas: { AlarmChannelSet: 1, AlarmChannelRemoved: 1 },

  decide(command, channels) {
    const { at } = command;
    if (command.type === 'RemoveAlertChannel') {
      const { name } = command;
      return channels.some((other) => other.name === name)
        ? accept({ type: 'AlarmChannelRemoved', name, at })
        : accept();
    }
    const { name, kind, target, least, sealed } = command.channel;
    const channel = { name, kind, target, least, sealed };
    const existing = channels.find((other) => other.name === name);
    if (existing === undefined && channels.length >= CHANNELS_MAX) return refuse('too-many');
    if (
      existing?.kind === kind &&
      existing.target === target &&
      existing.least === least &&
      existing.sealed === sealed
    )
      return accept();
    return accept({ type: 'AlarmChannelSet', channel, at });
  },

  evolve(channels, event) {
    if (event.type === 'AlarmChannelRemoved') return channels.filter(({ name }) => name !== event.name);
    const others = channels.filter(({ name }) => name !== event.channel.name);
    return [...others, event.channel].sort((a, b) => (a.name < b.name ? -1 : 1));
  },
};
