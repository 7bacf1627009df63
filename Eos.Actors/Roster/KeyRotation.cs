using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Roster;

/// <summary>The steps of a key rotation. Nodes never use a key that another running node may lack.</summary>
internal enum RotationStep
{
    /// <summary>Nodes store the new keys and accept them. The old key signs.</summary>
    Offered = 1,

    /// <summary>The new key signs. The old keys are still accepted.</summary>
    InUse = 2,

    /// <summary>Only the new keys are accepted.</summary>
    Retired = 3,
}

/// <summary>The state of the latest key rotation.</summary>
/// <param name="Old">The fingerprints of the replaced keys. A node with a later key ignores a restored row.</param>
/// <param name="New">The fingerprint of the new cluster key.</param>
/// <param name="Secret">The new cluster key, for nodes that were offline. Empty after retirement.</param>
internal sealed record KeyRotation(RotationStep Step, ImmutableArray<string> Old, string New, string Secret)
{
    public override string ToString() => $"{(int)Step} {string.Join(',', Old)} {New} {Secret}";

    /// <summary>Parses the output of <see cref="ToString"/>. Returns null if the text is malformed.</summary>
    public static KeyRotation? Parse(string text) =>
        text.Split(' ') is [var number, var old, var fresh, var secret]
        && Enum.TryParse<RotationStep>(number, out var step)
            ? new KeyRotation(step, [.. old.Split(',')], fresh, secret)
            : null;

    public bool IsIn(KeyPins keys) => keys.Fingerprints.Contains(New);
}
