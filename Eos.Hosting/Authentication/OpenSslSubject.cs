using System.Text;
using System.Text.RegularExpressions;

namespace Eos.Host.Authentication;

/// <summary>Reads certificate subjects as OpenSSL prints them, which is the form that `.lsc` files use.</summary>
internal static partial class OpenSslSubject
{
    /// <summary>The attribute types that <see cref="CertificateSubject"/> formats differently from OpenSSL.</summary>
    private static readonly Dictionary<string, string> Types = new()
    {
        ["SN"] = "2.5.4.4",
        ["street"] = "2.5.4.9",
        ["title"] = "2.5.4.12",
        ["description"] = "2.5.4.13",
        ["businessCategory"] = "2.5.4.15",
        ["postalCode"] = "2.5.4.17",
        ["GN"] = "2.5.4.42",
        ["organizationIdentifier"] = "2.5.4.97",
        ["unstructuredName"] = "1.2.840.113549.1.9.2",
        ["jurisdictionL"] = "1.3.6.1.4.1.311.60.2.1.1",
        ["jurisdictionST"] = "1.3.6.1.4.1.311.60.2.1.2",
        ["jurisdictionC"] = "1.3.6.1.4.1.311.60.2.1.3",
        ["Email"] = "emailAddress",
    };

    /// <summary>
    /// Converts a subject to the form of <see cref="CertificateSubject.Format"/>; a subject in that form is unchanged.
    /// A slash is part of a value, as in <c>CN=host/name</c>, unless a type and an equals sign follow.
    /// </summary>
    public static string Normalize(string subject) => Token().Replace(subject, Normalize);

    private static string Normalize(Match token)
    {
        if (token.Groups["type"] is { Success: true, Value: var type })
            return $"/{Types.GetValueOrDefault(type, type)}=";
        if (token.Groups["bytes"].Success)
            return Encoding.UTF8.GetString(Convert.FromHexString(token.Value.Replace(@"\x", "")));
        return token.Value switch
        {
            "/" or "\"" => @"\" + token.Value,
            @"\+" => "+",
            var escaped => escaped,
        };
    }

    [GeneratedRegex("""/(?<type>[\w.]+)=|(?<bytes>\\x[89A-F][0-9A-F])+|\\.|[/"]""")]
    private static partial Regex Token();
}
