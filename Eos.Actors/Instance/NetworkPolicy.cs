namespace Eos.Instance;

/// <summary>Holds the settings of <c>eos network</c>. A missing or invalid row has the closed value.</summary>
/// <param name="AllowsPlain">Whether other machines may log in and transfer files without TLS.</param>
internal sealed record NetworkPolicy(bool AllowsPlain, CopyNetworks Copies)
{
    public const string Section = "network",
        PlainKey = "plain",
        CopiesKey = "copies",
        On = "on";

    public static readonly NetworkPolicy Closed = new(AllowsPlain: false, CopyNetworks.Off);

    public static NetworkPolicy Of(InstanceState state) =>
        new(state[Section, PlainKey] == On, CopyNetworks.Parse(state[Section, CopiesKey] ?? ""));
}
