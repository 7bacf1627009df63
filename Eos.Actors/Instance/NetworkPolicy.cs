namespace Eos.Instance;

/// <summary>Holds the settings of <c>eos network</c>. A missing or invalid row has the closed value.</summary>
/// <param name="AllowsPlain">Whether other machines may log in and transfer files without TLS.</param>
internal sealed record NetworkPolicy(bool AllowsPlain, CopyNetworks Copies)
{
    public const string Section = "network",
        PlainKey = "plain",
        CopiesKey = "copies",
        RealmsKey = "realms",
        ProtectRedisKey = "protect-redis",
        On = "on";

    /// <summary>The value of <see cref="Realms"/> that only an instance from before format 10 has.</summary>
    public const string AnyRealm = "*";

    public static readonly NetworkPolicy Closed = new(AllowsPlain: false, CopyNetworks.Off);

    /// <summary>The realms that a web front end may add to a user's name, separated by spaces.</summary>
    public string Realms { get; init; } = "";

    /// <summary>Whether every Redis client needs the password, even if a node's keytab exempts local ones.</summary>
    public bool ProtectsRedis { get; init; }

    public static NetworkPolicy Of(InstanceState state) =>
        new(state[Section, PlainKey] == On, CopyNetworks.Parse(state[Section, CopiesKey] ?? ""))
        {
            Realms = state[Section, RealmsKey] ?? "",
            ProtectsRedis = state[Section, ProtectRedisKey] == On,
        };

    public bool AcceptsRealm(string realm) =>
        Realms == AnyRealm || (realm.Length > 0 && Realms.Split(' ').Contains(realm));
}
