namespace Eos.Tests.Support;

/// <summary>The test assembly's entry point, which runs helper processes for process tests.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] arguments)
    {
        switch (arguments)
        {
            case ["journal-writer", var file, var name, var actors]:
                await JournalWriter.Run(file, name, int.Parse(actors));
                return 0;
            case ["raft-log", var file]:
                await RaftLogWriter.Run(file);
                return 0;
            case ["chaos", .. var rest]:
                return await Chaos.ChaosCommand.RunAsync(rest);
            case ["streams", var remoting, var keytab]:
                await Chaos.StreamServer.RunAsync(remoting, keytab);
                return 0;
            case ["client", var socket, var endpoints, var authority, var token]:
                await Deaths.ClientAgent.ListenAsync(socket, endpoints, authority, token);
                return 0;
            case ["embedded", var folder]:
                await Application.RunWithoutHostAsync(folder);
                return 0;
            case ["member", var host, var seed, var folder, var store]:
                await ClusterMember.ServeAsync(host, seed, folder, store);
                return 0;
            case ["proxy", var host, var seed, var path]:
                await ClusterMember.WriteByProxyAsync(host, seed, path);
                return 0;
            case ["state", var file]:
                await StateFeeder.Run(file);
                return 0;
            case ["state-console", var folder]:
                await StateConsole.Run(folder);
                return 0;
            default:
                await Console.Error.WriteLineAsync(
                    "usage: journal-writer <file> <name> <actors> | raft-log "
                        + "<file> | state <file> | state-console <folder> | chaos …"
                );
                return 2;
        }
    }
}
