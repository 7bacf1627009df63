using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>The kinds of findings that do not fail a check, because the user has named them.</summary>
internal sealed class AcceptedKinds
{
    private readonly HashSet<string> _names;

    /// <param name="lists">The values of <c>--accept</c>, each with one or more kinds between commas.</param>
    public AcceptedKinds(IEnumerable<string> lists)
    {
        _names = [.. lists.SelectMany(list => list.Split(',')).Select(NameOf)];
        if (_names.Contains(""))
            throw new EosException(Errno.Invalid, "--accept needs kinds of the report, such as earlier-versions");
    }

    public static AcceptedKinds None { get; } = new([]);

    /// <summary>Returns a kind as it is written on the command line.</summary>
    public static string NameOf(string kind) => kind.Trim().Replace(' ', '-').ToLowerInvariant();

    public bool Contains(string kind) => _names.Contains(NameOf(kind));
}
