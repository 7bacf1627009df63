using System.Globalization;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Names one update in the log of a fill. It may be incomplete, and may never have been committed.</summary>
/// <param name="Updates">The open whose data the update changes, which is always a committed one.</param>
internal sealed record LoggedUpdate(uint Generation, OpenId Open, OpenId Updates, DirectoryId Directory)
{
    public string Name =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Generation}.{NameOf(Open.Op)}.{NameOf(Updates.Op)}.{Directory.Value}"
        );

    public static LoggedUpdate Of(Capability update) =>
        new(update.Generation, update.Open, update.Updates!.Value, update.Directory);

    /// <summary>Returns null if the name is not that of an update.</summary>
    public static LoggedUpdate? Parse(string name) =>
        name.Split('.') is [var first, var second, var third, var last]
        && Digits.TryParse(first, out uint generation)
        && ParseOp(second) is { } open
        && ParseOp(third) is { } updates
        && Digits.TryParse(last, out ulong directory)
            ? new LoggedUpdate(generation, new(open), new(updates), new(directory))
            : null;

    public static string NameOf(OpId op) => op.ToString().Replace('/', '-');

    public static OpId? ParseOp(string name) => OpId.TryParse(name.Replace('-', '/'), out var op) ? op : null;

    /// <summary>Returns the updates that lead from one version to a later one, in order, or throws EIO.</summary>
    public static List<LoggedUpdate> Between(IEnumerable<LoggedUpdate> logged, OpenId from, OpenId to)
    {
        var byOpen = logged.DistinctBy(update => update.Open).ToDictionary(update => update.Open);
        var chain = new List<LoggedUpdate>();
        for (var open = to; open != from; open = chain[^1].Updates)
            chain.Add(
                byOpen.Remove(open, out var update)
                    ? update
                    : throw new DiskFault(Errno.InputOutput, $"the log of the new copy lacks update {open}")
            );
        chain.Reverse();
        return chain;
    }
}
