namespace Eos.Tests.Support;

/// <summary>Corrupts input for parser tests, deterministically for each seed.</summary>
internal static class Fuzz
{
    /// <summary>Applies one to three random edits: a replacement, a deletion, a duplication or a truncation.</summary>
    /// <param name="pick">Produces a replacement item.</param>
    public static T[] Damage<T>(IEnumerable<T> whole, Random chance, Func<T> pick)
    {
        var items = whole.ToList();
        for (var left = chance.Next(1, 4); left > 0 && items.Count > 0; left--)
        {
            var at = chance.Next(items.Count);
            var some = Math.Min(chance.Next(1, 9), items.Count - at);
            switch (chance.Next(8))
            {
                case 0:
                    items.RemoveRange(at, some);
                    break;
                case 1:
                    items.InsertRange(at, items.GetRange(at, some));
                    break;
                case 2:
                    items.RemoveRange(at, items.Count - at);
                    break;
                default:
                    items[at] = pick();
                    break;
            }
        }
        return [.. items];
    }

    public static byte[] Damage(byte[] whole, Random chance) => Damage(whole, chance, () => (byte)chance.Next(256));

    public static string Damage(string whole, Random chance)
    {
        const string letters = "{}[]\"\\:,./%=-@?# aZ09\u00e4\0\n";
        return new string(Damage(whole, chance, () => letters[chance.Next(letters.Length)]));
    }
}
