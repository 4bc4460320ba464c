/**
 * Three gateways at two sites are lost in turn.
 *
 * @story
 */
import { describe } from 'node:test';
import { loseEveryGateway } from './lost-gateways.ts';

describe('a cluster at two sites that loses every gateway', () =>
  loseEveryGateway(['north', 'north', 'south']));
