using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Treats patterns with <c>*</c> and <c>?</c> as the sets of texts that they match.</summary>
internal static class Wildcards
{
    private const int MaxLength = 1200,
        MaxAlternatives = 64;

    /// <summary>Checks whether a pattern matches all that another does. A result of false is not certain.</summary>
    public static bool Covers(string wide, string narrow)
    {
        var (at, next, star, resume) = (0, 0, -1, 0);
        while (at < narrow.Length)
        {
            if (next < wide.Length && wide[next] == '*')
                (star, resume) = (next++, at);
            else if (next < wide.Length && narrow[at] != '*' && (wide[next] == '?' || wide[next] == narrow[at]))
                (at, next) = (at + 1, next + 1);
            else if (star >= 0)
                (at, next) = (++resume, star + 1);
            else
                return false;
        }

        return !wide.AsSpan(next).ContainsAnyExcept('*');
    }

    /// <summary>Sorts patterns, and leaves out those that another one covers.</summary>
    public static ImmutableArray<string> Union(IEnumerable<string> patterns)
    {
        var kept = new List<string>();
        foreach (var pattern in patterns.Order(StringComparer.Ordinal))
        {
            if (kept.Exists(other => Covers(other, pattern)))
                continue;
            kept.RemoveAll(other => Covers(pattern, other));
            kept.Add(pattern);
        }

        return [.. kept];
    }

    /// <summary>Returns patterns that match exactly the texts that a pattern of each list matches.</summary>
    /// <exception cref="EosException">The result would need too many patterns.</exception>
    public static ImmutableArray<string> Intersect(IEnumerable<string> first, IEnumerable<string> second) =>
        Union(first.SelectMany(one => second.SelectMany(other => Intersect(one, other))));

    private static ImmutableArray<string> Intersect(string first, string second)
    {
        if (Covers(first, second))
            return [second];
        if (Covers(second, first))
            return [first];
        if (Math.Max(first.Length, second.Length) > MaxLength)
            throw TooComplex();

        var known = new Dictionary<(int, int), ImmutableArray<string>>();
        return From(0, 0);

        ImmutableArray<string> From(int i, int j)
        {
            if (!known.TryGetValue((i, j), out var rest))
                rest = known[(i, j)] = Union(Step(i, j));
            return rest.Length > MaxAlternatives ? throw TooComplex() : rest;
        }

        // A star either ends here, or takes the next element of the other pattern.
        IEnumerable<string> Step(int i, int j) =>
            (Head(first, i), Head(second, j)) switch
            {
                (null, null) => [""],
                ('*', '*') => Prepend('*', [.. From(i + 1, j), .. From(i, j + 1)]),
                ('*', null) => From(i + 1, j),
                (null, '*') => From(i, j + 1),
                ('*', { } taken) => [.. From(i + 1, j), .. Prepend(taken, From(i, j + 1))],
                ({ } taken, '*') => [.. From(i, j + 1), .. Prepend(taken, From(i + 1, j))],
                ('?', { } taken) => Prepend(taken, From(i + 1, j + 1)),
                ({ } taken, { } other) when other == '?' || other == taken => Prepend(taken, From(i + 1, j + 1)),
                _ => [],
            };
    }

    private static char? Head(string pattern, int at) => at < pattern.Length ? pattern[at] : null;

    private static IEnumerable<string> Prepend(char head, ImmutableArray<string> patterns) =>
        patterns.Select(rest => head == '*' && rest.StartsWith('*') ? rest : head + rest);

    private static EosException TooComplex() =>
        new(Errno.NotSupported, "the patterns of its policies are too complex to be combined");
}
