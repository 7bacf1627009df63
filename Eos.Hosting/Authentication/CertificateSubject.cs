using System.ComponentModel;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Eos.Host.Authentication;

/// <summary>
/// Formats a certificate subject as grid tools and <c>vid set map -https</c> do, in the certificate's order:
/// <c>/DC=org/DC=example/CN=Ann Lee</c>. Slashes, backslashes and quotes in values are escaped with a backslash, so
/// that a value cannot be mistaken for another component.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class CertificateSubject
{
    private static readonly Dictionary<string, string> Names = new()
    {
        ["2.5.4.3"] = "CN",
        ["2.5.4.6"] = "C",
        ["2.5.4.7"] = "L",
        ["2.5.4.8"] = "ST",
        ["2.5.4.10"] = "O",
        ["2.5.4.11"] = "OU",
        ["0.9.2342.19200300.100.1.25"] = "DC",
        ["0.9.2342.19200300.100.1.1"] = "UID",
        ["1.2.840.113549.1.9.1"] = "emailAddress",
        ["2.5.4.5"] = "serialNumber",
    };

    /// <summary>Returns "" if the subject is empty or has control characters or multi-valued components.</summary>
    public static string Format(X500DistinguishedName subject)
    {
        var text = new StringBuilder();
        foreach (var part in subject.EnumerateRelativeDistinguishedNames(reversed: false))
        {
            if (part.HasMultipleElements || part.GetSingleElementValue() is not { } value)
                return "";
            var type = part.GetSingleElementType().Value ?? "";
            text.Append('/').Append(Names.GetValueOrDefault(type, type)).Append('=');
            foreach (var sign in value)
            {
                if (char.IsControl(sign))
                    return "";
                if (sign is '/' or '\\' or '"')
                    text.Append('\\');
                text.Append(sign);
            }
        }
        return text.ToString();
    }
}
