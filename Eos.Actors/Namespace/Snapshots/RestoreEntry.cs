using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Sets all properties of a file in one commit, or those of the directory if the name is empty. The gateway has limited
/// them to what the caller may set.
/// </summary>
/// <param name="Properties">The owner, mode and time, and the attributes to set.</param>
[Message("dir.restore-entry")]
internal sealed partial record RestoreEntry(
    DirectoryId Directory,
    Call Call,
    [Field(3)] string Name,
    [Field(4)] FileImport Properties
) : ICommand
{
    [Field(5)]
    public uint SetIds { get; init; }

    /// <summary>The attributes to remove.</summary>
    [Field(6, As = nameof(CallerWire.NameShape))]
    public ImmutableArray<string> Removed { get; init; } = [];

    [Field(7)]
    public string Holes { get; init; } = "";

    /// <summary>The expected <see cref="ContentsOf"/>, so that nobody's own data gets another's properties.</summary>
    [Field(8)]
    public string Contents { get; init; } = "";

    /// <summary>The name that a staged file gets, or empty if the name stays.</summary>
    [Field(9)]
    public string NewName { get; init; } = "";

    /// <summary>The file that has the new name, or 0 if the name must be free.</summary>
    [Field(10)]
    public FileId Replaces { get; init; }

    [Field(11)]
    public Displacement? Displaces { get; init; }

    /// <summary>The name under which the replaced file stays in the directory, or empty.</summary>
    [Field(12)]
    public string AsideName { get; init; } = "";

    /// <summary>Whether root has waived keeping the replaced file.</summary>
    [Field(13)]
    public bool Discards { get; init; }

    LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.ForAccess;

    /// <summary>Identifies a file's contents. Unlike a time or a checksum, a user cannot forge this.</summary>
    public static string ContentsOf(FileRecord file) => $"{file.Id}.{file.Content.Generation}.{file.Content.Size}";

    IEnumerable<string> ICommand.NamesIn(DirectoryState directory) =>
        NewName.Length == 0 ? [Name] : [Name, NewName, AsideName is "" ? HiddenNames.VersionsOf(NewName) : AsideName];

    Decision ICommand.Decide(DirectoryState directory, Facts facts) =>
        Name.Length == 0 ? RestoreDirectory(directory, facts) : RestoreFile(directory, facts);

    private Decision RestoreDirectory(DirectoryState s, Facts facts)
    {
        if (this.Authorize(s, facts, EntryAction.ChangeMode) is { } denied)
            return this.Refuse(denied);

        var stamp = this.StampAt(facts);
        var owner = Properties.Owner ?? s.Self!.Owner;
        return new(
            [
                new OwnerChanged(stamp, "", owner),
                new ModeChanged(stamp, "", Properties.Mode) { SetIds = SetIds },
                new AttributesChanged(stamp, "", Properties.Attributes, Removed),
                new PosixProtocol.TimesSet(stamp, "", null, Properties.Modified),
            ],
            this.Done(),
            OwnershipRules.InformParent(s, this, owner, Properties.Mode)
        );
    }

    private Decision RestoreFile(DirectoryState s, Facts facts)
    {
        if (s.Entries.Find(Name) is not FileEntry { File: var file } entry || ContentsOf(file) != Contents)
            return this.Refuse(Errno.Stale, "was changed during the restore");

        var restored = file with
        {
            Owner = Properties.Owner ?? file.Owner,
            Mode = Properties.Mode,
            SetIds = SetIds,
            Times = file.Times with { Changed = facts.Now, Modified = Properties.Modified },
            Attributes = file.Attributes.RemoveRange(Removed).SetItems(Properties.Attributes),
            Holes = Holes,
        };
        var made = new FileMade(this.StampAt(facts), Name, restored);
        if (NewName.Length > 0)
            return Publish(s, made, facts);

        var denied = this.Authorize(s, facts, EntryAction.ChangeMode, entry);
        if (file.Times.Modified != Properties.Modified)
            denied ??= this.Authorize(s, facts, EntryAction.KeepOpen, entry);
        return denied is null ? Decision.Accept(made, this.Done()) : this.Refuse(denied);
    }

    private Decision Publish(DirectoryState s, FileMade made, Facts facts)
    {
        var old = s.Entries.Find(NewName);
        if (old is ChildEntry || ((old as FileEntry)?.File.Id ?? default) != Replaces)
            return this.Refuse(Errno.Stale, "was changed during the restore");

        var isVersion = old is FileEntry replaced && KeyHistory.NameToKeep(s, replaced, Displaces?.Bucket) is not null;
        var replace = isVersion ? EntryAction.Replace.KeepingData : EntryAction.Replace;
        if (this.Authorize(s, facts, old is null ? EntryAction.Create : replace, old) is { } denied)
            return this.Refuse(denied);

        if (old is not null && !isVersion && AsideName.Length > 0)
            return PublishBeside(s, made);

        var (leaves, effects) = HandoverRules.Displaced(s, old, Displaces, Call.Op, s.Entries.Find(Name)!, facts);
        if (old is not null && leaves is null && !isVersion && !Discards)
            return this.Refuse(Errno.Exists, "its newer contents cannot be kept; move it away");

        var renamed = new EntryRenamed(made.Stamp, Name, NewName) { Leaves = leaves };
        var decision = new Decision([made, renamed], this.Done(), [.. effects]);
        return KeyHistory.Keep(s, NewName, decision, Displaces?.Bucket) with { Until = leaves?.Number };
    }

    /// <summary>Renames the replaced file in the same commit. Its shares go with the name.</summary>
    private Decision PublishBeside(DirectoryState s, FileMade made)
    {
        if (EosPath.CheckName(AsideName) is not null || s.Entries.Find(AsideName) is not null)
            return this.Refuse(Errno.Exists, $"its newer contents cannot be kept as '{AsideName}'; move that away");

        var none = ImmutableSortedDictionary<string, string>.Empty;
        var decision = new Decision(
            [
                made,
                new AttributesChanged(made.Stamp, NewName, none, [AttributeKeys.ShareId]),
                new EntryRenamed(made.Stamp, NewName, AsideName),
                new EntryRenamed(made.Stamp, Name, NewName),
            ],
            this.Done(),
            []
        );
        return KeyHistory.Keep(s, NewName, decision, Displaces?.Bucket, keepsOld: false);
    }
}
