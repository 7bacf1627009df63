using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Asks the instance what a login is worth, which decides whether a discovered credential is used.</summary>
internal static class LoginProbe
{
    /// <summary>Checks whether a client is anonymous. One that is denied for another reason is not.</summary>
    /// <exception cref="EosException">ENONET: no node has responded.</exception>
    public static async Task<bool> IsNobodyAsync(EosClient client)
    {
        try
        {
            return await HasUidOfNobodyAsync(client);
        }
        catch (EosException denied) when (denied.Why != Errno.NoNetwork)
        {
            return denied.Reason == ErrorReason.AnonymousCaller;
        }
    }

    /// <summary>Returns why a client's credential is of no use at this instance, or null if it is accepted.</summary>
    /// <inheritdoc cref="IsNobodyAsync" path="/exception"/>
    public static async Task<string?> FindErrorAsync(EosClient client, GridCredential credential)
    {
        try
        {
            // A token of Eos grants its permissions also to nobody.
            return await HasUidOfNobodyAsync(client) && !credential.IsEosToken
                ? $"{credential} is not used: no rule maps it to a user"
                : null;
        }
        catch (EosException denied) when (denied.Why != Errno.NoNetwork)
        {
            return $"{credential} is not used: {denied.Message}";
        }
    }

    private static async Task<bool> HasUidOfNobodyAsync(EosClient client) =>
        (await client.AdministerAsync("whoami", "", [])).Records[0]["uid"] == $"{Claim.Nobody.Uid}";
}
