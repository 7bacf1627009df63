using System.Net;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements the verbs of <c>network</c>, which manage the <see cref="NetworkPolicy"/>.</summary>
internal static class NetworkVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("network", "status", AdminRight.Administrator, Status),
        new("network", "plain", AdminRight.Root, SetPlain),
        new("network", "copies", AdminRight.Root, SetCopies),
        new("network", "realms", AdminRight.Root, SetRealms),
        new("network", "protect-redis", AdminRight.Root, ProtectRedis),
    ];

    private static AdminVerdict Status(AdminFacts f)
    {
        var policy = NetworkPolicy.Of(f.Instance);
        var plain = policy.AllowsPlain ? "on" : "off";
        var realms = policy.Realms.Length > 0 ? policy.Realms : "none";
        return Rows(
            [AdminRecord.Empty.Add("plain", plain).Add("copies", $"{policy.Copies}").Add("realms", realms)],
            [$"plain traffic: {plain}", $"third-party copies: {policy.Copies}", $"realms of front ends: {realms}"]
        );
    }

    private static AdminVerdict SetPlain(AdminFacts f) =>
        f.Request.Arguments switch
        {
            ["on"] => Set(f, NetworkPolicy.PlainKey, NetworkPolicy.On, "other machines may connect without TLS"),
            ["off"] => Set(f, NetworkPolicy.PlainKey, null, "other machines need TLS"),
            _ => Refuse(Errno.Invalid, "network plain takes on or off"),
        };

    private static AdminVerdict SetCopies(AdminFacts f)
    {
        if (f.Request.Arguments is ["off"])
            return Set(f, NetworkPolicy.CopiesKey, null, "third-party copies are off");
        if (f.Word(0) != "on")
            return Refuse(Errno.Invalid, "network copies takes off, or on with the private networks to allow");

        var listed = f.Request.Arguments.RemoveAt(0);
        if (listed.FirstOrDefault(text => NetworkText.Parse(text) is null) is { } invalid)
            return Refuse(Errno.Invalid, $"'{invalid}' is not an address or a network such as 10.1.0.0/16");
        var networks = CopyNetworks.PublicAnd(listed.Select(NetworkText.Parse).OfType<IPNetwork>());
        var allowed = string.Join(", ", listed.Prepend("public addresses"));
        return Set(f, NetworkPolicy.CopiesKey, $"{networks}", $"third-party copies may connect to {allowed}");
    }

    private static AdminVerdict SetRealms(AdminFacts f)
    {
        var realms = f.Request.Arguments;
        if (realms is ["none"])
            return Set(f, NetworkPolicy.RealmsKey, null, "front ends must name users without a realm");
        if (realms.IsEmpty || !realms.All(IsRealm))
            return Refuse(Errno.Invalid, "network realms takes none, or realms such as EXAMPLE.ORG");
        var listed = string.Join(' ', realms);
        return Set(f, NetworkPolicy.RealmsKey, listed, $"front ends may name users of {listed}");

        static bool IsRealm(string text) =>
            text.Length > 0 && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');
    }

    private static AdminVerdict ProtectRedis(AdminFacts f) =>
        Set(f, NetworkPolicy.ProtectRedisKey, NetworkPolicy.On, "every Redis client needs its node's password");

    private static AdminVerdict Set(AdminFacts f, string key, string? value, string result) =>
        Levels.Require(Levels.SafeDefaultsFormat, f.Format, $"network {key}") is { } tooEarly
            ? Refuse(tooEarly)
            : Change(_ => Revision.None.And(NetworkPolicy.Section, key, value), $"success: {result}");
}
