using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Describes the status of a node as the text that `/health` and `./eos status` show.</summary>
/// <param name="State">The text `up` if the node is serving; otherwise, its current activity.</param>
/// <param name="Parts">The components of the node and their states.</param>
public sealed record Health(
    string Node,
    IReadOnlyList<string> Roles,
    string State,
    IReadOnlyList<KeyValuePair<string, string>> Parts
);

/// <summary>Serves <c>/health</c> as JSON, with status 200 if the node is up and 503 otherwise.</summary>
internal static class HealthPage
{
    public static Task WriteAsync(HttpContext http, Health health)
    {
        http.Response.StatusCode =
            health.State == "up" ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        http.Response.ContentType = "application/json";
        var page = new JsonObject
        {
            ["node"] = health.Node,
            ["roles"] = new JsonArray([.. health.Roles.Select(role => (JsonNode)role)]),
            ["state"] = health.State,
            ["parts"] = new JsonObject(
                health.Parts.Select(part => new KeyValuePair<string, JsonNode?>(part.Key, part.Value))
            ),
        };
        return http.Response.WriteAsync(page.ToJsonString() + "\n", http.RequestAborted);
    }
}
