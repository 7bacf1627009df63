using System.Security.Cryptography;

namespace Eos.Api;

/// <summary>Formats the <c>eos login</c> credential, <c>login.ID.SECRET</c>, which is sent as a token.</summary>
internal static class LoginText
{
    private const string Prefix = "login.";

    public static string Create() =>
        $"{Prefix}{RandomNumberGenerator.GetHexString(12, true)}.{RandomNumberGenerator.GetHexString(40, true)}";

    public static bool IsLogin(string text) => text.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns the id in a login credential, or an empty string if the text is not one.</summary>
    public static string IdOf(string text) => IsLogin(text) && text.Split('.') is [_, var id, _] ? id : "";
}
