/** Why a `winmail.dat` is not unpacked; the message is a short phrase for the trace, about a thing called "it". */
export class TnefError extends Error {}
