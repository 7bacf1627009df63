using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence.Sql.Hosting;
using Akka.Remote.Hosting;
using Eos.Client;
using Eos.Hosting;

// One of three cluster members on this machine. Each hosts some of the albums and an Eos node.
var builder = WebApplication.CreateBuilder(args);
builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxRequestBodySize = 1L << 30);
var node = builder.Configuration.GetValue("Node", 1);
var firstPort = builder.Configuration.GetValue("FirstPort", 4051);
var folder = Directory.CreateDirectory(builder.Configuration["Folder"] ?? "data").FullName;
var key = builder.Configuration["RemotingKey"] ?? throw new ArgumentException("set RemotingKey to a shared secret");
string[] seeds = [.. Enumerable.Range(firstPort, 3).Select(port => $"akka.tcp://photos@127.0.0.1:{port}")];

builder.Services.AddAkka("photos", akka =>
{
    akka.WithRemoting("127.0.0.1", firstPort + node - 1)
        .WithEosRemotingKey(key)
        .WithClustering(new ClusterOptions { Roles = ["storage"], SeedNodes = seeds })
        .WithSqlPersistence($"Data Source={folder}/albums.db", "SQLite.MS")
        .WithShardRegion<Album>(
            "album",
            name => Props.Create(() => new Album(name)),
            Album.Extractor,
            new() { StateStoreMode = StateStoreMode.DData }
        );

    akka.WithEos($"{folder}/node{node}", eos =>
    {
        eos.Role = "storage";
        eos.Disks = [$"{folder}/disk{node}"];
        eos.UseRaft(voters: 3);
    });
    if (builder.Configuration["Hocon"] is { } file)
        akka.AddHoconFile(file, HoconAddMode.Prepend);
});
builder.Services.AddEosClient();
builder.Services.AddHealthChecks().AddEos();
var app = builder.Build();

var timeout = TimeSpan.FromSeconds(10);
var albums = app.MapGroup("/albums/{album:alpha}");
albums.MapPut(
    "/{photo}",
    async (
        string album,
        string photo,
        Stream body,
        IEosFiles files,
        IRequiredActor<Album> region,
        CancellationToken cancel
    ) =>
    {
        await files.CreateDirectoryAsync($"/eos/dev/{album}", cancel);
        await files.UploadAsync($"/eos/dev/{album}/{photo}", body, cancel);
        await region.ActorRef.Ask<string>(new AddPhoto(album, photo), timeout, cancel);
        return Results.Created();
    }
);
albums.MapGet("/{photo}", async (string album, string photo, IEosFiles files, CancellationToken cancel) =>
    Results.Stream(await files.OpenReadAsync($"/eos/dev/{album}/{photo}", cancel), enableRangeProcessing: true)
);
albums.MapGet("/", (string album, IRequiredActor<Album> region) =>
    region.ActorRef.Ask<string[]>(new ListPhotos(album), timeout)
);
app.MapHealthChecks("/health");
app.Run();
