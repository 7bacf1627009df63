return await Eos.Cli.ClientProgram.RunAsync(args);
