// Counts the statements that this process sends to PostgreSQL.
import pg from "pg";

/** `polls` are the statements that do nothing else. */
export const sent: { statements: number; polls: number } = { statements: 0, polls: 0 };

pg.Client.prototype.query = new Proxy(Reflect.get(pg.Client.prototype, "query"), {
  apply(query, client, values): unknown {
    sent.statements++;
    if (String((values[0] as pg.QueryConfig).text).includes(".poll_")) sent.polls++;
    return Reflect.apply(query, client, values);
  },
});
