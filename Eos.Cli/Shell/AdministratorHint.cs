using Eos.Cli.Commands;
using Eos.Kernel;

namespace Eos.Cli.Shell;

/// <summary>Tells a sudoer whose command was denied how to run it as root.</summary>
internal static class AdministratorHint
{
    public const string Text = "hint: you are an administrator; to run the command as root, begin it with 'eos -r 0 0'";

    public static async Task WriteIfDeniedAsync(Session session, CancellationToken cancel)
    {
        var wasDenied = session.Terminal.WasDenied;
        session.Terminal.WasDenied = false;
        if (!wasDenied || session is not { UsesAccounts: true, IsConnected: true, Terminal.IsServerSide: false })
            return;

        try
        {
            var caller = (await session.Client.AdministerAsync("whoami", "", [], cancel: cancel)).Records[0];
            if (caller.ValueOf("sudo") == "true" && caller.ValueOf("uid") != "0")
                await session.Terminal.Error.WriteLineAsync(Text);
        }
        catch (Exception failure) when (failure is EosException or OperationCanceledException)
        {
            // The command's own error has been printed, and is the one that matters.
        }
    }
}
