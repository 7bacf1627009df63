using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// `If` of WebDAV (RFC 4918, section 10.4): it holds if all conditions of any of its lists do. It also submits the
/// lock tokens in it.
/// </summary>
internal sealed record IfHeader(ImmutableArray<IfHeader.List> Lists)
{
    /// <summary>Each list may cost requests to the gateway.</summary>
    public const int MaxLists = 64;

    /// <summary>With blanks between.</summary>
    public string LockIds =>
        string.Join(
            ' ',
            Lists
                .SelectMany(list => list.Conditions)
                .Where(condition => !condition.IsTag)
                .Select(condition => DavHeaders.LockIdOf(condition.Value))
                .OfType<string>()
                .Distinct()
        );

    /// <exception cref="EosException">EINVAL.</exception>
    public static IfHeader Parse(string header)
    {
        var lists = ImmutableArray.CreateBuilder<List>();
        string? resource = null;
        for (var rest = header.AsSpan().Trim(); !rest.IsEmpty; rest = rest.TrimStart())
        {
            if (rest[0] == '<')
                resource = RequestPath.Of(Take(ref rest, '>')) ?? throw Malformed();
            rest = rest.TrimStart();
            if (!rest.StartsWith('(') || lists.Count == MaxLists)
                throw Malformed();
            rest = rest[1..].TrimStart();
            lists.Add(new List(resource, ReadConditions(ref rest)));
        }

        return new IfHeader(lists.ToImmutable());
    }

    /// <summary>Up to the parenthesis that closes them, which is taken too.</summary>
    private static ImmutableArray<Condition> ReadConditions(ref ReadOnlySpan<char> rest)
    {
        var conditions = ImmutableArray.CreateBuilder<Condition>();
        do
        {
            var isNot = rest.StartsWith("Not", StringComparison.OrdinalIgnoreCase);
            rest = isNot ? rest["Not".Length..].TrimStart() : rest;
            if (rest is not ['<' or '[', ..])
                throw Malformed();
            var isTag = rest[0] == '[';
            conditions.Add(new Condition(isNot, isTag, Take(ref rest, isTag ? ']' : '>')));
            rest = rest.TrimStart();
        } while (!rest.StartsWith(')'));

        rest = rest[1..];
        return conditions.ToImmutable();
    }

    /// <summary>What stands between the first character and the closing one.</summary>
    private static string Take(ref ReadOnlySpan<char> rest, char closing)
    {
        var end = rest.IndexOf(closing);
        var inner = end > 0 ? rest[1..end].ToString() : throw Malformed();
        rest = rest[(end + 1)..];
        return inner;
    }

    private static EosException Malformed() =>
        new(Errno.Invalid, $"the If header is malformed, or has more than {MaxLists} lists");

    /// <param name="Path">What the conditions are about; null: the path of the request.</param>
    internal sealed record List(string? Path, ImmutableArray<Condition> Conditions)
    {
        /// <param name="tag">The entity tag of what is at the path; null: it has none.</param>
        public bool Holds(string? tag, IReadOnlyCollection<string> lockIds) =>
            Conditions.All(one =>
                one.IsNot != (one.IsTag ? one.Value == tag : lockIds.Contains(DavHeaders.LockIdOf(one.Value)))
            );
    }

    /// <param name="IsTag">The value is an entity tag; else a lock token.</param>
    internal sealed record Condition(bool IsNot, bool IsTag, string Value);
}
