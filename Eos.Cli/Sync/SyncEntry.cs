using System.Collections.Immutable;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>An entry of a directory, as any source and target describe it.</summary>
/// <param name="Mode">The permission bits, with the sticky and set-ID bits.</param>
internal sealed record SyncEntry(string Name, LocalKind Kind, ulong Size, Instant Modified, uint Mode, Owner Owner)
{
    public const uint Permissions = 0xfff;

    /// <summary>Of a symbolic link.</summary>
    public string Target { get; init; } = "";

    /// <summary>Of a device.</summary>
    public uint Device { get; init; }

    /// <summary>The same for all names of a file with hard links; null: it has one name.</summary>
    public (ulong Device, ulong Inode)? Shared { get; init; }

    /// <summary>`user.*` and whole POSIX ACLs, by the keys and values that Eos stores.</summary>
    public ImmutableSortedDictionary<string, string> Attributes { get; init; } = Gateway.GatewayProtocol.NoOptions;

    /// <summary>What Eos knows of its bytes.</summary>
    public Checksum Checksum { get; init; } = Checksum.None;

    /// <summary>False: it lies in Eos, where the rules of directories decide instead of its mode.</summary>
    public bool HasPosixRules { get; init; } = true;

    /// <summary>Its source knows no owners and modes, so those that it has in the target stay.</summary>
    public bool IsBare { get; init; }

    /// <summary>Why a copy would be open to more users; null: it would not.</summary>
    public string? Widening { get; init; }

    /// <summary>Of a directory in Eos: its EOS ACL lets others than its owner read.</summary>
    public bool HasOtherReaders { get; init; }

    /// <summary>Why it could not be described; null: it was.</summary>
    public EosException? Failure { get; init; }

    public bool HasAttributesOf(SyncEntry other) => Attributes.SequenceEqual(other.Attributes);

    /// <summary>With other permission bits, which its ACL repeats.</summary>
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
