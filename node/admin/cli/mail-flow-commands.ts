/** Commands about the way of mail: who may bring it, how it leaves, what waits. */

import {
  cloudAdd,
  cloudCertificate,
  cloudChange,
  cloudDropWord,
  cloudList,
  cloudRemove,
  cloudReturn,
  cloudWord,
  cloudWords,
} from './cloud-commands.ts';
import { cloudBounce, cloudScript, cloudSteps, cloudTest } from './cloud-guide-commands.ts';
import type { Command } from './command.ts';
import {
  devicesAdd,
  devicesCertificate,
  devicesChange,
  devicesDisable,
  devicesDistrust,
  devicesEnable,
  devicesList,
  devicesPassword,
  devicesRemove,
  devicesTrust,
} from './device-commands.ts';
import { dkimCheck, dkimChecks, dkimList, dkimMake, dkimRevoke, dkimStop, dkimUse } from './dkim-commands.ts';
import { doorExplain, doorLimits, doorRefused, doorSet, doorSetLimits, doorShow } from './door-commands.ts';
import { queueDigest, queueDrop, queueHeld, queueLook, queueRelease, queueReturn } from './held-commands.ts';
import { queueBounce, queueDelete, queueList, queueResume, queueRetry, queueStop } from './mail-commands.ts';
import { routesExplain, routesList } from './routes-commands.ts';
import { tlsCheck, tlsReports, tlsResults } from './tls-commands.ts';

export const MAIL_FLOW_COMMANDS: Readonly<Record<string, Command>> = {
  dkim: dkimList,
  'dkim make': dkimMake,
  'dkim check': dkimCheck,
  'dkim use': dkimUse,
  'dkim stop': dkimStop,
  'dkim revoke': dkimRevoke,
  'dkim checks': dkimChecks,
  devices: devicesList,
  'devices add': devicesAdd,
  'devices change': devicesChange,
  'devices password': devicesPassword,
  'devices certificate': devicesCertificate,
  'devices trust': devicesTrust,
  'devices distrust': devicesDistrust,
  'devices enable': devicesEnable,
  'devices disable': devicesDisable,
  'devices remove': devicesRemove,
  'tls check': tlsCheck,
  'tls results': tlsResults,
  'tls reports': tlsReports,
  cloud: cloudList,
  'cloud add': cloudAdd,
  'cloud change': cloudChange,
  'cloud steps': cloudSteps,
  'cloud certificate': cloudCertificate,
  'cloud script': cloudScript,
  'cloud test': cloudTest,
  'cloud bounce': cloudBounce,
  'cloud return': cloudReturn,
  'cloud word': cloudWord,
  'cloud words': cloudWords,
  'cloud drop-word': cloudDropWord,
  'cloud remove': cloudRemove,
  door: doorShow,
  'door set': doorSet,
  'door explain': doorExplain,
  'door refused': doorRefused,
  'door limits': doorLimits,
  'door set-limits': doorSetLimits,
  routes: routesList,
  'routes explain': routesExplain,
  queue: queueList,
  'queue retry': queueRetry,
  'queue stop': queueStop,
  'queue resume': queueResume,
  'queue delete': queueDelete,
  'queue bounce': queueBounce,
  'queue held': queueHeld,
  'queue digest': queueDigest,
  'queue look': queueLook,
  'queue release': queueRelease,
  'queue return': queueReturn,
  'queue drop': queueDrop,
};
