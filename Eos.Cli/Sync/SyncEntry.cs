using System.Collections.Immutable;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>A directory entry in the form that all sync sources and targets share.</summary>
/// <param name="Mode">The permission bits, including the sticky and set-ID bits.</param>
internal sealed record SyncEntry(string Name, LocalKind Kind, ulong Size, Instant Modified, uint Mode, Owner Owner)
{
    public const uint Permissions = 0xfff;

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

    /// <summary>Whether the entry's own mode controls access. False if EOS directory permissions apply.</summary>
    public bool HasPosixRules { get; init; } = true;

    /// <summary>Whether the source has no owners or modes, so that existing target entries keep theirs.</summary>
    public bool HasDefaultOwnership { get; init; }

    /// <summary>The reason why a copy would be accessible to more users, or null if it would not.</summary>
    public string? WideningReason { get; init; }

    /// <summary>Whether the EOS ACL of a directory grants read access to users other than the owner.</summary>
    public bool HasOtherReaders { get; init; }

    /// <summary>The error that prevented reading the entry's metadata, or null.</summary>
    public EosException? Failure { get; init; }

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
