// Passes news by reference from a holder to the tab in its own page. Only a number goes over the channel, which keeps the order.
import type { SentNews } from "./messages.ts";

export class Shelf {
  /** The id under which this page's tab has introduced itself last. */
  tab: string | undefined;
  readonly #news = new Map<number, SentNews>();
  #lastNumber = 0;

  put(news: SentNews): number {
    this.#news.set(++this.#lastNumber, news);
    return this.#lastNumber;
  }

  /** Also drops earlier news, whose numbers were not sent because their holder had ended. */
  take(number: number): SentNews | undefined {
    const news = this.#news.get(number);
    for (const other of this.#news.keys()) if (other <= number) this.#news.delete(other);
    return news;
  }
}
