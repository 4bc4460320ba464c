/** How events name a token: with its maker, who answers for what it does. */

export const tokenActor = (tokenId: string, maker: string): string => `token/${tokenId} of ${maker}`;

/** The maker, if this actor is a token; else the actor itself. */
export const personBehind = (actor: string): string => actor.replace(/^token\/\S+ of /, '');
