using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Maps the user and group ids of a source to those of the target. Unmapped ids stay the same.</summary>
internal sealed class OwnerMap(Dictionary<(char Tag, uint Id), uint> ids)
{
    /// <param name="lines">The lines <c>user FROM TO</c> or <c>group FROM TO</c>; # starts a comment.</param>
    public static OwnerMap Parse(IEnumerable<string> lines)
    {
        var ids = new Dictionary<(char, uint), uint>();
        foreach (var (index, line) in lines.Index())
        {
            var fields = line.Split('#')[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            var isValid =
                fields.Length == 0
                || (
                    fields is ["user" or "group", var from, var to]
                    && IdOf(from) is { } old
                    && IdOf(to) is { } id
                    && ids.TryAdd((fields[0][0], old), id)
                );
            if (!isValid)
                throw new EosException(
                    Errno.Invalid,
                    $"--map, line {index + 1}: expected 'user FROM TO' or 'group FROM TO' with numbers, each FROM once"
                );
        }

        return new OwnerMap(ids);

        static uint? IdOf(string text) => Digits.TryParse(text, out uint id) && id != uint.MaxValue ? id : null;
    }

    public SyncEntry Apply(SyncEntry entry)
    {
        var attributes = entry.Attributes;
        foreach (var (key, text) in entry.Attributes.Where(one => ids.Count > 0 && PosixAcl.IsKey(one.Key)))
        {
            var entries = PosixAcl
                .Parse(text)!
                .Entries.Select(one => one with { Id = one.Id is { } id ? Map(one.Tag, id) : null });
            attributes = attributes.SetItem(key, $"{PosixAcl.Of(entries.DistinctBy(one => (one.Tag, one.Id)))}");
        }

        return entry with
        {
            Owner = new Owner(Map('u', entry.Owner.Uid), Map('g', entry.Owner.Gid)),
            Attributes = attributes,
        };
    }

    private uint Map(char tag, uint id) => ids.GetValueOrDefault((tag, id), id);
}
