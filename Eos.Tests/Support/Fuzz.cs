namespace Eos.Tests.Support;

/// <summary>Damages input for parsers, the same for each seed.</summary>
internal static class Fuzz
{
    /// <summary>One to three places are changed, cut out, doubled, or become the end.</summary>
    /// <param name="pick">Gives what is put in.</param>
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
