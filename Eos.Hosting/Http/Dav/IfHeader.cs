using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// The WebDAV <c>If</c> header (RFC 4918, section 10.4). It is satisfied if all conditions of any one list are. It also
/// submits the lock tokens that it contains.
/// </summary>
internal sealed record IfHeader(ImmutableArray<IfHeader.List> Lists)
{
    /// <summary>The max number of lists, since each may cost requests to the gateway.</summary>
    public const int MaxLists = 64;

    /// <summary>The ids of the submitted locks, separated by spaces.</summary>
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

    /// <summary>Parses the header. Fails with EINVAL if it is malformed or too long.</summary>
    public static IfHeader Parse(string header)
    {
        var lists = ImmutableArray.CreateBuilder<List>();
        string? resource = null;
        for (var rest = header.AsSpan().Trim(); !rest.IsEmpty; rest = rest.TrimStart())
        {
            if (rest[0] == '<')
                resource = RequestPath.Of(ReadDelimited(ref rest, '>')) ?? throw Malformed();
            rest = rest.TrimStart();
            if (!rest.StartsWith('(') || lists.Count == MaxLists)
                throw Malformed();
            rest = rest[1..].TrimStart();
            lists.Add(new List(resource, ReadConditions(ref rest)));
        }

        return new IfHeader(lists.ToImmutable());
    }

    /// <summary>Reads the conditions of one list, including the closing parenthesis.</summary>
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
            conditions.Add(new Condition(isNot, isTag, ReadDelimited(ref rest, isTag ? ']' : '>')));
            rest = rest.TrimStart();
        } while (!rest.StartsWith(')'));

        rest = rest[1..];
        return conditions.ToImmutable();
    }

    /// <summary>Consumes a delimited value and returns the text between the delimiters.</summary>
    private static string ReadDelimited(ref ReadOnlySpan<char> rest, char closing)
    {
        var end = rest.IndexOf(closing);
        var inner = end > 0 ? rest[1..end].ToString() : throw Malformed();
        rest = rest[(end + 1)..];
        return inner;
    }

    private static EosException Malformed() =>
        new(Errno.Invalid, $"the If header is malformed, or has more than {MaxLists} lists");

    /// <summary>A list of conditions on the resource at <c>Path</c>, or on the request path if null.</summary>
    internal sealed record List(string? Path, ImmutableArray<Condition> Conditions)
    {
        /// <summary>Checks all conditions against the resource's entity tag (null if none) and its locks.</summary>
        public bool IsSatisfied(string? tag, IReadOnlyCollection<string> lockIds) =>
            Conditions.All(one =>
                one.IsNot != (one.IsTag ? one.Value == tag : lockIds.Contains(DavHeaders.LockIdOf(one.Value)))
            );
    }

    /// <summary>A condition on an entity tag if <c>IsTag</c> is set, otherwise on a lock token.</summary>
    internal sealed record Condition(bool IsNot, bool IsTag, string Value);
}
