using System.ComponentModel;
using Eos.Api;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Passwords for HTTPS.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class PasswordRequests
{
    /// <summary>Makes a password here, and gives the instance its digest.</summary>
    /// <param name="user">Null: the caller.</param>
    /// <returns>A record with `id`, `user` and `password`, and the password as a line.</returns>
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
