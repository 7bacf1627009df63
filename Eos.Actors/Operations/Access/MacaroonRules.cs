using System.Globalization;
using System.Security.Cryptography;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>The result of validating a macaroon: its bearer, or the error.</summary>
internal readonly record struct MacaroonCheck(MacaroonBearer? Bearer, Refusal? Refusal);

/// <summary>The contents of a macaroon's identifier, which a bearer cannot change.</summary>
/// <param name="Generation">The token generation at the time of issue.</param>
/// <param name="Path">The requested path.</param>
/// <param name="RealPath">The path with symbolic links resolved at the time of issue.</param>
internal sealed record MacaroonOrigin(ulong Generation, uint Uid, uint Gid, string Path, string RealPath)
{
    /// <summary>The ids of the credentials that the macaroon derives from; empty in older macaroons.</summary>
    public string Lineage { get; init; } = "";

    public string Write() =>
        $"{Generation} {Uid} {Gid} {HttpUrl.Escape(Path)} {HttpUrl.Escape(RealPath)} {Lineage}".TrimEnd();

    /// <param name="identifier">A verified identifier that <see cref="Write"/> produced.</param>
    public static MacaroonOrigin Read(string identifier)
    {
        var parts = identifier.Split(' ');
        return new MacaroonOrigin(
            ulong.Parse(parts[0], CultureInfo.InvariantCulture),
            uint.Parse(parts[1], CultureInfo.InvariantCulture),
            uint.Parse(parts[2], CultureInfo.InvariantCulture),
            Uri.UnescapeDataString(parts[3]),
            Uri.UnescapeDataString(parts[4])
        )
        {
            Lineage = string.Join(' ', parts[5..]),
        };
    }
}

/// <summary>Checks macaroon caveats: <c>activity:LIST</c>, <c>path:/eos/d</c>, <c>before:TIME</c>.</summary>
internal static class MacaroonRules
{
    private static readonly Dictionary<string, Activities> Names = new()
    {
        ["DOWNLOAD"] = Activities.Download,
        ["UPLOAD"] = Activities.Upload,
        ["LIST"] = Activities.List,
        ["DELETE"] = Activities.Delete,
        ["MANAGE"] = Activities.Manage,
        ["READ_METADATA"] = Activities.ReadMetadata,
        ["UPDATE_METADATA"] = Activities.UpdateMetadata,
        ["STAGE"] = Activities.Stage,
    };

    /// <summary>Derives the macaroon signing key from the capability key.</summary>
    public static byte[] KeyOf(CapabilityKey key) => HMACSHA256.HashData(key.Secret.AsSpan(), "eos macaroon"u8);

    public static string Before(Instant end) =>
        "before:" + end.ToDateTimeOffset().ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    /// <summary>Fails with EINVAL (malformed), EPERM (bad signature), EKEYEXPIRED, or otherwise EACCES.</summary>
    /// <param name="generation">The instance's token generation; 0 means that tokens are disabled.</param>
    public static MacaroonCheck Open(string text, CapabilityKeys keys, ulong generation, Instant now)
    {
        if (Macaroon.Parse(text) is not { } macaroon)
            return Reject(Errno.Invalid, "the macaroon can't be decoded");
        if (!macaroon.IsSignedBy(KeyOf(keys.Current)) && !(keys.Previous is { } old && macaroon.IsSignedBy(KeyOf(old))))
            return Reject(Errno.NotPermitted, "the macaroon has a bad signature");
        var origin = MacaroonOrigin.Read(macaroon.Identifier);
        if (origin.Generation != generation)
            return Reject(
                Errno.AccessDenied,
                $"the macaroon has generation {origin.Generation}, but this instance accepts {generation}"
            );

        var scope = new Scope(Activities.All, origin.Path);
        foreach (var caveat in macaroon.Caveats)
        {
            (scope, var refusal) = Narrow(scope, caveat, now);
            if (refusal is not null)
                return new MacaroonCheck(null, refusal);
        }
        var below = origin.Path == "/" ? scope.Path[1..] : scope.Path[origin.Path.Length..];
        var real = scope with { Path = origin.RealPath + below };
        var lineage = origin.Lineage.Length > 0 ? origin.Lineage : Lineage.OfUser(origin.Uid);
        return new MacaroonCheck(new(origin.Uid, origin.Gid, new Scopes([scope, real])) { Lineage = lineage }, null);
    }

    private static (Scope, Refusal?) Narrow(Scope scope, string caveat, Instant now)
    {
        switch (caveat.Split(':', 2))
        {
            case ["activity", var list] when ReadActivities(list) is { } activities:
                return (scope with { Activities = scope.Activities & activities }, null);
            case ["path", var text] when EosPath.Parse(text).Path?.ToString() is { } path:
                if (Scopes.IsWithin(path, scope.Path))
                    return (scope with { Path = path }, null);
                return (scope, Scopes.IsWithin(scope.Path, path) ? null : Denied($"{path} is outside {scope.Path}"));
            case ["before", var text] when ReadTime(text) is { } end:
                var hasEnded = end <= now.ToDateTimeOffset();
                return (scope, hasEnded ? new Refusal(Errno.KeyExpired, "the macaroon has expired") : null);
            default:
                return (
                    scope,
                    Denied($"'{caveat}' is not understood; the supported caveats are activity, path and before")
                );
        }

        static Refusal Denied(string why) => new(Errno.AccessDenied, $"invalid macaroon caveat: {why}");
    }

    /// <summary>Parses activities; any of them implies reading metadata. Returns null if a name is unknown.</summary>
    private static Activities? ReadActivities(string list)
    {
        var names = list.Split(',', StringSplitOptions.TrimEntries);
        return names.All(Names.ContainsKey)
            ? names.Aggregate(Activities.ReadMetadata, (all, name) => all | Names[name])
            : null;
    }

    private static DateTimeOffset? ReadTime(string text) =>
        DateTimeOffset.TryParseExact(
            text,
            "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : null;

    private static MacaroonCheck Reject(Errno why, string text) => new(null, new Refusal(why, text));
}
