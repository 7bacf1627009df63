using System.ComponentModel;
using Eos.Api;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Provides client extension methods for HTTPS passwords.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PasswordRequests
{
    /// <summary>Generates a password locally and registers its digest with the instance.</summary>
    /// <param name="user">The user that the password is for, or null for the caller.</param>
    /// <returns>A record with <c>id</c>, <c>user</c> and <c>password</c>, and the password as a line.</returns>
    public static async Task<Report> CreatePasswordAsync(
        this EosClient client,
        string label,
        string? user,
        CancellationToken cancel
    )
    {
        var password = Passwords.Create();
        var id = Passwords.IdOf(password);
        var options = NoOptions.Add("id", id).Add("digest", Passwords.DigestOf(password));
        if (user is not null)
            options = options.Add("user", user);
        var made = await client.AdministerAsync("password", "new", [label], options, cancel);
        var record = AdminRecord.Empty.Add("id", id).Add("user", made.Lines[0]).Add("password", password);
        return made with { Records = [record], Lines = [password] };
    }
}
