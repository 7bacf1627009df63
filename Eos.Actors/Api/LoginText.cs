using System.Security.Cryptography;

namespace Eos.Api;

/// <summary>The credential of `eos login` as text: `login.ID.SECRET`. It is sent where a token is.</summary>
internal static class LoginText
{
    private const string Prefix = "login.";

    public static string Create() =>
        $"{Prefix}{RandomNumberGenerator.GetHexString(12, true)}.{RandomNumberGenerator.GetHexString(40, true)}";

    public static bool IsOne(string text) => text.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Empty: the text is no login.</summary>
    public static string IdOf(string text) => IsOne(text) && text.Split('.') is [_, var id, _] ? id : "";
}
