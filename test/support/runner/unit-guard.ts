/** Loaded before each unit test: a test that starts a process or opens a socket belongs to another suite. */
import childProcess from 'node:child_process';
import dgram from 'node:dgram';
import { syncBuiltinESMExports } from 'node:module';
import { Server, Socket } from 'node:net';

const refuse = (what: string) => (): never => {
  const error = new Error(`A unit test must not ${what}. Move it to test/integration/.`);
  // Also fails the test if the code under test catches the error.
  queueMicrotask(() => {
    throw error;
  });
  throw error;
};

const start = refuse('start a process');
Object.assign(childProcess.ChildProcess.prototype, { spawn: start });
Object.assign(childProcess, { spawnSync: start, execSync: start, execFileSync: start });
Server.prototype.listen = refuse('open a socket');
Socket.prototype.connect = refuse('open a socket');
dgram.Socket.prototype.bind = refuse('open a socket');
syncBuiltinESMExports();
