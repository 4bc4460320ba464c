/** In demo mode, enables a webmail server that is reachable only from this machine. */
import { type Settings, settingsSchema } from '#node/platform/config/settings.ts';

export function withDemoWebmail(settings: Settings): Settings {
  if (settings.webmail || !settings.tryOut) return settings;
  return { ...settings, webmail: settingsSchema.parse({ webmail: { linkHost: '127.0.0.1' } }).webmail };
}
