/** Generates the manual's tables of the keys of `sealgate.yaml`. */
import {
  describeSettings,
  isKeyWithin,
  type SettingDescription,
} from '#node/platform/config/setting-descriptions.ts';
import { fillPage } from './generated-blocks.ts';
import { formatTable } from './markdown-table.ts';

/** A key goes into the first table that names it or its section, and otherwise into `general`. */
const TABLES: Readonly<Record<string, readonly string[]>> = {
  listeners: ['receive.listeners', 'receive.addresses', 'receive.submission'],
  receive: ['receive'],
  protect: ['protect'],
  scan: ['scan'],
  routes: ['send.routes', 'send.credentials'],
  send: ['send'],
  web: ['web', 'acme'],
  health: ['health'],
  ca: ['ca'],
  portal: ['portal'],
  webmail: ['webmail'],
  publish: ['publish'],
  hsm: ['hsm'],
  render: ['render'],
  proxy: ['fetch.proxy'],
  fetch: ['fetch'],
  validate: ['validate'],
  cluster: ['cluster', 'spool'],
  service: ['service'],
  logs: ['logs', 'alarms'],
};

const findTable = ({ key }: SettingDescription): string =>
  Object.entries(TABLES).find(([, names]) => names.some((name) => isKeyWithin(key, name)))?.[0] ?? 'general';

const formatDefault = (text: string): string => (text === '' || text === 'required' ? text : `\`${text}\``);

const formatSettings = (settings: readonly SettingDescription[]): string =>
  formatTable(
    ['Key', 'Default', 'Description'],
    settings.map((setting) => [`\`${setting.key}\``, formatDefault(setting.default), setting.description]),
  );

export const generateSettingReference = (page: string): string =>
  fillPage(page, Object.fromEntries(Map.groupBy(describeSettings(), findTable)), formatSettings);
