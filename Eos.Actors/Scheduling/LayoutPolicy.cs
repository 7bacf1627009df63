using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>Specifies how new files are stored: the layout, the number of copies, the checksum and the space.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LayoutChoice(LayoutType Type, int Stripes, ChecksumType Checksum, int BlockSizeCode, string Space)
{
    /// <summary>The only group of the space to use, or empty for any group.</summary>
    public string Group { get; init; } = "";

    /// <summary>The policy that places the replicas relative to each other.</summary>
    public PlacementPolicy Placement { get; init; } = PlacementPolicy.Scattered;

    /// <summary>The space to reserve, in bytes.</summary>
    public ulong Booking { get; init; }

    /// <summary>The number of parity stripes of an erasure-coded layout.</summary>
    public int Parities { get; init; }

    public LayoutId Layout =>
        Parities == 0
            ? LayoutId.Create(Type, Stripes, Checksum, BlockSizeCode)
            : LayoutId.CreateCoded(Type, Stripes, Parities, Checksum, BlockSizeCode);
}

/// <summary>The inputs for choosing a layout.</summary>
/// <param name="Usual">The instance's default.</param>
/// <param name="Asked">The options that the client requested.</param>
/// <param name="Attributes">The directory's attributes.</param>
/// <param name="Spaces">The policies and state of each space.</param>
/// <param name="MayPass">Whether the caller is a sudoer, who may write to full spaces.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LayoutQuestion(
    LayoutChoice Usual,
    RequestOptions Asked,
    IReadOnlyDictionary<string, string> Attributes,
    ImmutableDictionary<string, SpaceFacts> Spaces,
    bool MayPass
);

/// <summary>The state of a space that layout policies need.</summary>
/// <param name="Policies">The policy values by name, such as <c>layout</c> or <c>altspaces</c>.</param>
/// <param name="IsFull">Whether the space's usage exceeds its nominal size.</param>
/// <param name="Takes">Whether any filesystem of the space currently accepts writes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SpaceFacts(ImmutableDictionary<string, string> Policies, bool IsFull, bool Takes);

/// <summary>
/// Determines how a new file is stored. In increasing precedence, it uses the instance default, the client's request,
/// the space policies, the directory's `sys.forced.*`, and the directory's `user.forced.*` unless a `nouserlayout` is
/// set. As in EOS (`Policy::GetLayoutAndSpace`), a space policy applies only where the directory specifies nothing.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LayoutPolicy
{
    /// <summary>The max number of replicas or stripes.</summary>
    public const int MaxStripes = CodedLayout.MaxStripes;

    /// <summary>The space whose policies apply when no other is chosen.</summary>
    public const string DefaultSpace = "default";

    private const int DefaultReplicas = 2;
    private static readonly string[] BlockSizes = ["4k", "64k", "128k", "512k", "1M", "4M", "16M", "64M"];

    // The layout comes first, because it sets the number of replicas.
    private static readonly string[] Names = ["layout", "nstripes", "checksum", "blocksize"];

    /// <summary>
    /// Chooses the layout and space for a file. Fails with EINVAL for an invalid value, ENOTSUP for an unsupported
    /// layout, or ENOSPC if the space has reached its nominal size.
    /// </summary>
    public static (LayoutChoice Choice, Refusal? Refusal) FindSpace(LayoutQuestion q)
    {
        var passes = q.Asked.NoForce && q.MayPass;
        var forced = passes ? ImmutableDictionary<string, string>.Empty : Forced(q.Attributes);
        var choice = q.Usual;
        var refusal = default(Refusal);
        (choice, refusal) = WithSpace(q, forced, choice);
        foreach (var name in Names)
        {
            var text = forced.GetValueOrDefault(name)
                ?? (passes ? null : Policy(q, choice.Space, name))
                ?? q.Asked.Layout.GetValueOrDefault(name);
            if (name == "checksum" && q.Asked.ChecksumNoForce)
                text = q.Asked.Layout.GetValueOrDefault(name) ?? text;
            if (text is null)
                continue;
            (choice, var bad) = With(choice, name, text);
            refusal ??= bad;
        }
        choice = choice with
        {
            Group = forced.GetValueOrDefault("group") ?? q.Asked.Group ?? "",
            Placement = PlacementPolicy.Parse(forced.GetValueOrDefault("placementpolicy") ?? "")
                ?? q.Asked.Placement
                ?? PlacementPolicy.Scattered,
            Booking = Digits.TryParse(forced.GetValueOrDefault("bookingsize"), out ulong booking)
                ? booking
                : q.Asked.Booking ?? 0,
        };
        return choice.Type == LayoutType.Plain
            ? (choice with { Stripes = 1 }, refusal)
            : (choice, refusal ?? CodedLayout.Against(choice.Layout));
    }

    /// <summary>Validates a directory attribute. Returns null if it is valid or is not a layout attribute.</summary>
    public static Refusal? Check(string key, string value) => CheckWord(NameOf(key), value);

    /// <summary>Checks whether an attribute sets where new files go, or how many replicas they have.</summary>
    public static bool Places(string key) => NameOf(key) is "layout" or "nstripes" or "space" or "group";

    private static string NameOf(string key) =>
        key.StartsWith("sys.forced.", StringComparison.Ordinal) ? key["sys.forced.".Length..]
        : key.StartsWith("user.forced.", StringComparison.Ordinal) ? key["user.forced.".Length..]
        : "";

    /// <summary>Validates a space policy, named without <c>policy.</c>. Returns null if it is valid.</summary>
    public static Refusal? CheckWord(string name, string value) =>
        name switch
        {
            "placementpolicy" => PlacementPolicy.Parse(value) is null
                ? Invalid($"placement policy '{value}' is not one of scattered, hybrid:<geotag> or gathered:<geotag>")
                : null,
            "bookingsize" => Digits.TryParse(value, out ulong _)
                ? null
                : Invalid($"bookingsize '{value}' is not a number of bytes"),
            _ => With(new LayoutChoice(LayoutType.Plain, 1, ChecksumType.Adler32, 0, ""), name, value).Refusal,
        };

    /// <summary>Returns the directory's forced settings. If allowed, user values override system values.</summary>
    private static ImmutableDictionary<string, string> Forced(IReadOnlyDictionary<string, string> attributes)
    {
        var forced = ImmutableDictionary.CreateBuilder<string, string>();
        foreach (var authority in (string[])["sys.forced.", "user.forced."])
        {
            var isUser = authority[0] == 'u';
            if (isUser && (IsOn(attributes, "sys.forced.nouserlayout") || IsOn(attributes, "user.forced.nouserlayout")))
                break;
            foreach (var (key, value) in attributes.Where(a => a.Key.StartsWith(authority, StringComparison.Ordinal)))
            {
                var name = key[authority.Length..];
                if (
                    isUser
                    && name == "placementpolicy"
                    && (
                        IsOn(attributes, "sys.forced.nouserplacementpolicy")
                        || IsOn(attributes, "user.forced.nouserplacementpolicy")
                    )
                )
                    continue;
                forced[name] = value;
            }
        }
        return forced.ToImmutable();
    }

    /// <summary>
    /// Chooses the space from the directory, the client, the default space's policy or the default, in that order.
    /// Falls back to an alternative space if the chosen one is full or not writable.
    /// </summary>
    private static (LayoutChoice Choice, Refusal? Refusal) WithSpace(
        LayoutQuestion q,
        ImmutableDictionary<string, string> forced,
        LayoutChoice choice
    )
    {
        var space = forced.GetValueOrDefault("space")
            ?? q.Asked.Space
            ?? Policy(q, q.Usual.Space, "space")
            ?? q.Usual.Space;
        if (space.Length == 0)
            return (choice, Invalid("the space name is empty"));
        if (!IsUsable(q, space))
        {
            var others = FindSpace(q, space)?.Policies.GetValueOrDefault("altspaces") ?? "";
            space = others
                .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                .FirstOrDefault(other => IsUsable(q, other))
                ?? space;
        }
        var isRefused = FindSpace(q, space) is { IsFull: true } && !q.MayPass;
        return (
            choice with
            {
                Space = space,
            },
            isRefused ? new Refusal(Errno.NoSpace, $"space '{space}' has reached its nominal size") : null
        );
    }

    private static bool IsUsable(LayoutQuestion q, string space) =>
        FindSpace(q, space) is { Takes: true } facts && (!facts.IsFull || q.MayPass);

    private static SpaceFacts? FindSpace(LayoutQuestion q, string space) => q.Spaces.GetValueOrDefault(space);

    /// <summary>Returns a space's policy value, falling back to the default space's.</summary>
    private static string? Policy(LayoutQuestion q, string space, string name) =>
        FindSpace(q, space)?.Policies.GetValueOrDefault(name)
        ?? FindSpace(q, DefaultSpace)?.Policies.GetValueOrDefault(name);

    private static (LayoutChoice Choice, Refusal? Refusal) With(LayoutChoice choice, string name, string value)
    {
        switch (name)
        {
            case "layout" when value == "plain":
                return (choice with { Type = LayoutType.Plain, Parities = 0 }, null);
            case "layout" when value == "replica":
                return (
                    choice with
                    {
                        Type = LayoutType.Replica,
                        Parities = 0,
                        Stripes = choice.Type == LayoutType.Replica ? choice.Stripes : DefaultReplicas,
                    },
                    null
                );
            case "layout" when CodedLayout.Parse(value) is { } coded:
                return (choice with { Type = coded.Type, Parities = coded.Parities, Stripes = coded.Stripes }, null);
            case "layout":
                return (
                    choice,
                    new Refusal(
                        Errno.NotSupported,
                        $"layout '{value}' is not supported: use one of plain, replica, {CodedLayout.Names}"
                    )
                );
            case "nstripes" when choice.Type == LayoutType.Rs:
                return (choice, null); // The layout's name already sets the number of stripes.
            case "nstripes":
                return Digits.TryParse(value, out int stripes) && stripes is >= 1 and <= MaxStripes
                    ? (choice with { Stripes = stripes }, null)
                    : (choice, Invalid($"nstripes '{value}' is not a number from 1 to {MaxStripes}"));
            case "checksum":
                if (!ChecksumNames.TryParse(value, out var type))
                    return (choice, Invalid($"unknown checksum '{value}'"));
                return ChecksumStream.Knows(type)
                    ? (choice with { Checksum = type }, null)
                    : (choice, new Refusal(Errno.NotSupported, $"checksum '{value}' is not supported"));
            case "blocksize":
                return Array.IndexOf(BlockSizes, value) is var code and >= 0
                    ? (choice with { BlockSizeCode = code }, null)
                    : (choice, Invalid($"blocksize '{value}' is not one of {string.Join(' ', BlockSizes)}"));
            case "space":
                return value.Length > 0 ? (choice, null) : (choice, Invalid("the space name is empty"));
            default:
                return (choice, null);
        }
    }

    private static bool IsOn(IReadOnlyDictionary<string, string> attributes, string key) =>
        attributes.TryGetValue(key, out var value) && value == "1";

    private static Refusal Invalid(string text) => new(Errno.Invalid, text);
}
