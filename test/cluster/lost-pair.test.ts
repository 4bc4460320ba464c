/**
 * Both gateways of a pair are lost in turn: first the voter, then the gateway that took its place.
 *
 * @story
 */
import { describe } from 'node:test';
import { loseEveryGateway } from './lost-gateways.ts';

describe('a pair that loses every gateway', () => loseEveryGateway(['north', 'north']));
