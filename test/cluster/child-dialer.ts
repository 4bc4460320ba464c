/**
 * A stand-in for a gateway process in the network simulation: connects to a port and prints what it receives. The
 * second argument names the gateway.
 */
import { connect } from 'node:net';

const socket = connect({ host: '127.0.0.1', port: Number(process.argv[2]) });
socket.on('connect', () => process.stdout.write('connected\n'));
process.stdin.pipe(socket);
socket.pipe(process.stdout);
