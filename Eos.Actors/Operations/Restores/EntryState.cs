using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>A file or directory, in a snapshot or today. Hard links are resolved.</summary>
/// <param name="Directory">The directory itself, or the one that stores the file.</param>
internal sealed record EntryState(DirectoryRecord Directory, FileRecord? File)
{
    /// <summary>The name under which the directory stores a live file, which is hidden if it has hard links.</summary>
    public string StoredName { get; init; } = "";

    /// <summary>The limits as in <see cref="PastQuota"/>: empty without a quota node, and null if unknown.</summary>
    public string? Quota { get; init; } = "";

    public bool IsDirectory => File is null;

    public bool IsRegularFile => File is { IsLink: false, Special.Type: 0 };

    public bool IsPrivate => PrivateEntries.IsPrivate(Mode, Attributes);

    public ulong Inode => File?.Inode ?? Directory.Id.Value;

    public Owner Owner => File?.Owner ?? Directory.Owner;

    public uint Mode => File?.Mode ?? Directory.Mode;

    public uint SetIds => File?.SetIds ?? Directory.SetIds;

    public Instant Modified => (File?.Times ?? Directory.Times).Modified;

    public ImmutableSortedDictionary<string, string> Attributes => File?.Attributes ?? Directory.Attributes;

    public FileEntry? Entry => File is null ? null : new(StoredName, File);

    public EntryState WithMode(uint mode) => With(Owner, mode, SetIds, Modified, Attributes);

    public EntryState WithAttributes(ImmutableSortedDictionary<string, string> attributes) =>
        With(Owner, Mode, SetIds, Modified, attributes);

    public EntryState With(
        Owner owner,
        uint mode,
        uint setIds,
        Instant modified,
        ImmutableSortedDictionary<string, string> attributes
    )
    {
        var times = (File?.Times ?? Directory.Times) with { Modified = modified };
        if (File is not null)
        {
            var file = File with
            {
                Owner = owner,
                Mode = mode,
                SetIds = setIds,
                Times = times,
                Attributes = attributes,
            };
            return this with { File = file };
        }

        var record = Directory with
        {
            Owner = owner,
            Mode = mode,
            SetIds = setIds,
            Times = times,
            Attributes = attributes,
        };
        return this with { Directory = record };
    }

    /// <summary>Returns the keys whose values differ in another state.</summary>
    public IEnumerable<string> ChangedKeys(EntryState other) =>
        Attributes
            .Keys.Union(other.Attributes.Keys)
            .Where(key => Attributes.GetValueOrDefault(key) != other.Attributes.GetValueOrDefault(key));
}
