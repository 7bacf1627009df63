using System.Collections.Immutable;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>A directory entry in the form that all sync sources and targets share.</summary>
/// <param name="Mode">The permission bits, including the sticky and set-ID bits.</param>
internal sealed record SyncEntry(string Name, LocalKind Kind, ulong Size, Instant Modified, uint Mode, Owner Owner)
{
    /// <summary>
    /// The mode of a new directory until its contents are complete. The sticky bit tells it from a
    /// directory that a user has made private.
    /// </summary>
    public static readonly uint UnfinishedMode = Modes.Parse("1700");

    /// <summary>The name under which Eos stores an S3 key that is not usable as a file name; otherwise null.</summary>
    public string? StoredName { get; init; }

    /// <summary>The time of the last change to the inode. Only set for local entries.</summary>
    public Instant Changed { get; init; }

    /// <summary>The target of a symbolic link.</summary>
    public string Target { get; init; } = "";

    /// <summary>The device number of a device file.</summary>
    public uint Device { get; init; }

    /// <summary>The id shared by all hard links to a file, or null if the file has only one name.</summary>
    public (ulong Device, ulong Inode)? HardLinkId { get; init; }

    /// <summary>The <c>user.*</c> attributes and complete POSIX ACLs, in the format that Eos stores.</summary>
    public ImmutableSortedDictionary<string, string> Attributes { get; init; } = Gateway.GatewayProtocol.NoOptions;

    /// <summary>The checksum that Eos has recorded for the file, if any.</summary>
    public Checksum Checksum { get; init; } = Checksum.None;

    /// <summary>The S3 headers, tags and ETag to store with the file. A listing does not include them.</summary>
    public ImmutableSortedDictionary<string, string> ObjectMetadata { get; init; } = Gateway.GatewayProtocol.NoOptions;

    public bool IsOnlyOnTape { get; init; }

    /// <summary>Whether this is a marker that stands for an empty directory, and has no file in the source.</summary>
    public bool IsEmptyDirectory { get; init; }

    /// <summary>Whether no sync changes the directory's permissions: a home, a team's, or one with EOS rules.</summary>
    public bool KeepsPermissions { get; init; }

    /// <summary>Whether the entry's own mode controls access. False if EOS directory permissions apply.</summary>
    public bool HasPosixRules { get; init; } = true;

    /// <summary>Whether the entry is in Eos, and closed to the shares and the team above it.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>Whether the source has no owners or modes, so that existing target entries keep theirs.</summary>
    public bool HasDefaultOwnership { get; init; }

    /// <summary>The reason why a copy would be accessible to more users, or null if it would not.</summary>
    public string? WideningReason { get; init; }

    /// <summary>Whether an EOS ACL or a bucket setting lets users other than the owner read a directory.</summary>
    public bool HasOtherReaders { get; init; }

    /// <summary>Whether the policy or ACL of a bucket at or above the entry lets others read.</summary>
    public bool IsSharedByBucket { get; init; }

    /// <summary>The error that prevented reading the entry's metadata, or null.</summary>
    public EosException? Failure { get; init; }

    public ModeAccess Access => new(Owner, Mode, Attributes);

    public DirectoryAccess AsDirectory => new(Owner, Mode, Attributes);

    public bool IsDirectory => Kind == LocalKind.Directory;

    /// <summary>Whether this is a directory that gives its group access to all new entries, as a team's does.</summary>
    public bool IsOfTeam =>
        (Mode & SetIds.Group) != 0 && Attributes.GetValueOrDefault(PosixAcl.DefaultKey) == PosixAcl.OfTeam;

    /// <summary>Whether this is a copy of a team's directory that lost its group, and so became owner-only.</summary>
    public bool IsClosedTeamCopy =>
        (Mode & (SetIds.Group | Modes.GroupAndOthers)) == 0
        && Attributes.GetValueOrDefault(PosixAcl.DefaultKey) == PosixAcl.OfTeam;

    public bool MayBeDirectory => Kind is LocalKind.Directory or LocalKind.Unknown;

    public bool IsUnfinished => IsDirectory && (Mode & ~SetIds.Both) == UnfinishedMode;

    /// <summary>Whether the entry is an S3 object whose key ends with a slash.</summary>
    public bool IsMarker => Name.Length == 0 && !IsDirectory;

    /// <summary>Returns the object that represents this directory in a bucket while it is empty.</summary>
    public SyncEntry ToFolderMarker() =>
        new("", LocalKind.File, 0, Modified, Mode & (Modes.AllRead | Modes.AllWrite), Owner)
        {
            HasDefaultOwnership = true,
            IsEmptyDirectory = true,
        };

    /// <summary>Checks whether another mode would let somebody read the entry who cannot now.</summary>
    public bool GainsReadersBy(uint mode) => !new ModeAccess(Owner, mode).IsWithin(Access, ModeAccess.Read);

    public bool HasAccessOf(SyncEntry other) =>
        (Mode, Owner, Attributes.GetValueOrDefault(PosixAcl.AccessKey))
        == (other.Mode, other.Owner, other.Attributes.GetValueOrDefault(PosixAcl.AccessKey));

    public bool HasAttributesOf(SyncEntry other) => Attributes.SequenceEqual(other.Attributes);

    /// <summary>Returns a copy with a new mode and with the ACL updated to match.</summary>
    public SyncEntry WithMode(uint mode) =>
        this with
        {
            Mode = mode,
            Attributes = Attributes.TryGetValue(PosixAcl.AccessKey, out var text)
                ? Attributes.SetItem(
                    PosixAcl.AccessKey,
                    $"{PosixAcl.Parse(PosixAcl.Parse(text)!.StoredText)!.WithMode(mode)}"
                )
                : Attributes,
        };
}
