using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>
/// Specifies for which authentication methods a token's bearer acts as the token's user (EOS's <c>tokensudo</c>). New
/// values may only be appended.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum TokenSudo
{
    Always = 0,
    Encrypted = 1,
    Strong = 2,
    Never = 3,
}

/// <summary>The uid and gid that a rule maps callers to. A null value leaves that id unchanged.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct MappedIds(uint? Uid, uint? Gid);

/// <summary>Identifies a mapping rule by authentication method and a pattern for the caller's name.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct MapRule(string Protocol, string Pattern) : IComparable<MapRule>
{
    /// <summary>The pattern that maps a user name to its id in the password file.</summary>
    public const string ByName = "<pwd>";

    public int CompareTo(MapRule other) =>
        string.CompareOrdinal(Protocol, other.Protocol) is var order and not 0
            ? order
            : string.CompareOrdinal(Pattern, other.Pattern);
}

/// <summary>
/// The identity mapping rules (EOS's <c>vid</c>), parsed from the configuration section <c>vid</c>. Its keys are
/// <c>prot:"pattern":uid</c> and <c>:gid</c>, <c>uid:uids</c>, <c>uid:gids</c>, <c>uid:root</c>, <c>geotag:prefix</c>,
/// <c>publicaccesslevel</c> and <c>tokensudo</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VidBook
{
    public const string Section = "vid";

    internal const string AnonymousKey = "anonymous",
        PublicBucketsKey = "publicbuckets";

    /// <summary>The default path depth from which anonymous callers are denied access.</summary>
    public const int UsualPublicAccessLevel = 1024;

    /// <summary>The default rules, which map holders of the instance's key and local users by name.</summary>
    public static readonly VidBook Usual = Parse(ImmutableSortedDictionary<string, string>.Empty);

    public ImmutableSortedDictionary<MapRule, MappedIds> Maps { get; init; } =
        ImmutableSortedDictionary<MapRule, MappedIds>.Empty;

    /// <summary>The additional ids that each user may assume.</summary>
    public ImmutableSortedDictionary<uint, ImmutableSortedSet<uint>> Uids { get; init; } =
        ImmutableSortedDictionary<uint, ImmutableSortedSet<uint>>.Empty;

    /// <inheritdoc cref="Uids"/>
    public ImmutableSortedDictionary<uint, ImmutableSortedSet<uint>> Gids { get; init; } =
        ImmutableSortedDictionary<uint, ImmutableSortedSet<uint>>.Empty;

    public ImmutableSortedSet<uint> Sudoers { get; init; } = [];

    /// <summary>The geotags by prefix of the caller's address. <c>default</c> applies to all other addresses.</summary>
    public ImmutableSortedDictionary<string, string> Geotags { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);

    public int PublicAccessLevel { get; init; } = UsualPublicAccessLevel;

    public TokenSudo TokenSudo { get; init; }

    /// <summary>Whether callers that map to nobody and have no token are rejected.</summary>
    internal bool RefusesAnonymous { get; init; } = true;

    /// <summary>Whether S3 serves public buckets despite <see cref="RefusesAnonymous"/>.</summary>
    internal bool AllowsPublicBuckets { get; init; }

    /// <summary>Parses the section. Skips invalid rows, since values are validated when they are set.</summary>
    public static VidBook Parse(IReadOnlyDictionary<string, string> section)
    {
        var book = new VidBook();
        foreach (var (key, value) in section)
            book = book.With(key, value);
        return book;
    }

    /// <summary>Checks whether callers of an authentication method are mapped at all.</summary>
    public bool IsEnabled(string protocol) =>
        IsByName(protocol) || (!IsEnabledByDefault(protocol) && Maps.Keys.Any(rule => rule.Protocol == protocol));

    /// <summary>Checks whether a method's callers map to the user of the same name if no rule applies.</summary>
    public bool IsByName(string protocol) =>
        Maps.TryGetValue(new MapRule(protocol, MapRule.ByName), out var ids)
            ? ids.Uid is not NotEnabled
            : IsEnabledByDefault(protocol);

    private static bool IsEnabledByDefault(string protocol) => protocol is "sss" or "unix" or "password" or "s3";

    /// <summary>The value that disables a protocol that is enabled by default.</summary>
    public const uint NotEnabled = uint.MaxValue;

    /// <summary>Returns the geotag of the longest matching prefix, else the default tag or empty.</summary>
    public string GeotagOf(string address)
    {
        var best = Geotags
            .Where(g => g.Key != "default" && address.StartsWith(g.Key, StringComparison.Ordinal))
            .OrderByDescending(g => g.Key.Length)
            .Select(g => g.Value);
        return best.FirstOrDefault() ?? Geotags.GetValueOrDefault("default", "");
    }

    private VidBook With(string key, string value)
    {
        if (key == "publicaccesslevel")
            return Digits.TryParse(value, out int level) ? this with { PublicAccessLevel = level } : this;
        if (key == AnonymousKey)
            return this with { RefusesAnonymous = value != "on" };
        if (key == PublicBucketsKey)
            return this with { AllowsPublicBuckets = value == "on" };
        if (key == "tokensudo")
            return Enum.TryParse<TokenSudo>(value, ignoreCase: true, out var sudo)
                ? this with
                {
                    TokenSudo = sudo,
                }
                : this;
        if (key.StartsWith("geotag:", StringComparison.Ordinal))
            return this with { Geotags = Geotags.SetItem(key["geotag:".Length..], value) };

        var open = key.IndexOf(":\"", StringComparison.Ordinal);
        var close = key.LastIndexOf("\":", StringComparison.Ordinal);
        if (open > 0 && close > open)
            return WithRule(new MapRule(key[..open], key[(open + 2)..close]), key[(close + 2)..], value);
        return key.Split(':') is [var user, var what] && Digits.TryParse(user, out uint uid)
            ? WithMembership(uid, what, value)
            : this;
    }

    private VidBook WithRule(MapRule rule, string half, string value)
    {
        if (!Digits.TryParse(value, out uint id))
            return this;
        var ids = Maps.GetValueOrDefault(rule);
        return this with { Maps = Maps.SetItem(rule, half == "uid" ? ids with { Uid = id } : ids with { Gid = id }) };
    }

    private VidBook WithMembership(uint uid, string what, string value) =>
        what switch
        {
            "uids" => this with { Uids = Uids.SetItem(uid, Ids(value)) },
            "gids" => this with { Gids = Gids.SetItem(uid, Ids(value)) },
            "root" => this with { Sudoers = value == "true" ? Sudoers.Add(uid) : Sudoers.Remove(uid) },
            _ => this,
        };

    private static ImmutableSortedSet<uint> Ids(string list) =>
        [
            .. list.Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(text => Digits.TryParse(text, out uint id) ? id : (uint?)null)
                .OfType<uint>(),
        ];
}
