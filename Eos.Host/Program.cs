using Eos.Host;

switch (args)
{
    case ["--help"] or ["-h"]:
        Console.WriteLine(HostOptions.Usage);
        return 0;
    case [RestoreCommand.Word, .. var arguments]:
        return await ServerCommand.ReportRestoreAsync(async () =>
        {
            Console.WriteLine(await RestoreCommand.RunAsync(arguments));
            return 0;
        });
    default:
        ServerCollector.Select();
        return await ServerCommand.RunAsync(args, HostOptions.Usage);
}
