using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Host.Authentication;

/// <summary>The authentication settings for <c>root://</c> clients, from <c>eos.root.authentication</c>.</summary>
/// <param name="Order">The protocol names, in order of preference.</param>
/// <param name="SssKeytab">The path of the <c>sss</c> keytab, or empty if there is none.</param>
/// <param name="KerberosKeytab">The path of the node's Kerberos keytab, or empty to disable <c>krb5</c>.</param>
/// <param name="KerberosPrincipal">The node's principal, or empty to use the first in the keytab.</param>
public sealed record AuthenticationSettings(
    IReadOnlyList<string> Order,
    string SssKeytab,
    string KerberosKeytab = "",
    string KerberosPrincipal = ""
)
{
    private static readonly string[] Known = ["ztn", "sss", "krb5", "gsi", "unix", "host"];

    /// <summary>Reads the settings. Throws <see cref="ConfigurationException"/> for an unknown protocol.</summary>
    public static AuthenticationSettings From(Settings s)
    {
        var order = s.Texts("order");
        if (order.Count == 0 || order.Distinct().Count() < order.Count || order.Except(Known).Any())
            throw s.Invalid("order", $"one or more of {string.Join(", ", Known)}, each once", string.Join(", ", order));
        return new AuthenticationSettings(order, s.Text("sss-keytab"), s.Text("krb5-keytab"), s.Text("krb5-principal"));
    }
}
