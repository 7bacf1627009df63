using System.Text.Json.Nodes;
using Eos.Api;

namespace Eos.Host.Http;

/// <summary>
/// Describes the routes in OpenAPI 3.0. The pages build their dialogs from it: <c>x-eos-command</c> is the equivalent
/// command, <c>x-eos-right</c> the required right, and <c>x-eos-warning</c> the confirmation text.
/// </summary>
internal static class ConsoleOpenApi
{
    private const string Json = "application/json";

    private const string Components = $$"""
        {
          "securitySchemes": {
            "session": { "type": "apiKey", "in": "cookie", "name": "{{ConsoleLogins.Cookie}}" },
            "token": { "type": "http", "scheme": "bearer" },
            "password": { "type": "http", "scheme": "basic" },
            "kerberos": { "type": "http", "scheme": "negotiate" }
          },
          "schemas": {
            "Records": {
              "type": "object",
              "properties": {
                "records": { "type": "array", "items": { "type": "object" } },
                "next": { "type": "string", "nullable": true, "description": "The value of after for the next page." }
              }
            },
            "Message": { "type": "object", "properties": { "message": { "type": "string" } } },
            "Refusal": {
              "type": "object",
              "properties": { "error": { "type": "string" }, "errno": { "type": "integer" } }
            }
          }
        }
        """;

    public static JsonObject Write()
    {
        var paths = new JsonObject();
        foreach (var route in ConsoleRoutes.All)
            (paths[$"/{route.Name}"] ??= new JsonObject())[route.Method.ToLowerInvariant()] = OperationOf(route);
        return new JsonObject
        {
            ["openapi"] = "3.0.3",
            ["info"] = new JsonObject { ["title"] = "Eos console", ["version"] = NodeVersion.Server },
            ["servers"] = new JsonArray(new JsonObject { ["url"] = ConsoleEndpoint.Api.TrimEnd('/') }),
            ["security"] = JsonNode.Parse("""[{"session":[]},{"token":[]},{"password":[]},{"kerberos":[]},{}]"""),
            ["paths"] = paths,
            ["components"] = JsonNode.Parse(Components),
        };
    }

    private static JsonObject OperationOf(ConsoleRoute route)
    {
        var operation = new JsonObject
        {
            ["operationId"] = $"{route.Method.ToLowerInvariant()}-{route.Name.Replace('/', '-')}",
            ["summary"] = route.Summary,
            ["x-eos-right"] = route.Right.ToString().ToLowerInvariant(),
            ["responses"] = new JsonObject
            {
                ["2XX"] = SuccessOf(route),
                ["default"] = Body("The request was rejected or failed.", Json, SchemaReference("Refusal")),
            },
        };
        if (route.Verb.Length > 0)
            operation["x-eos-command"] = route.Command;
        if (route.Warning.Length > 0)
            operation["x-eos-warning"] = route.Warning;

        if (route.Method == ConsoleRoutes.Post)
            operation["requestBody"] = Body("The parameters.", Json, SchemaOf([.. route.Parameters]));
        else
            operation["parameters"] = new JsonArray([.. route.Parameters.Select(InQuery)]);
        if (route.Method == ConsoleRoutes.Put)
            operation["requestBody"] = BinaryBody();
        return operation;
    }

    private static JsonObject SuccessOf(ConsoleRoute route) =>
        route switch
        {
            { Method: ConsoleRoutes.Put } => new JsonObject { ["description"] = "The file is stored." },
            { Name: ConsoleRoutes.Contents or ConsoleRoutes.Archive } => BinaryBody(),
            { Method: ConsoleRoutes.Get } => Body("The requested records.", Json, SchemaReference("Records")),
            _ => Body("The output of the command.", Json, SchemaReference("Message")),
        };

    private static JsonObject InQuery(RouteParameter parameter) =>
        new()
        {
            ["name"] = parameter.Name,
            ["in"] = "query",
            ["required"] = !parameter.IsOptional,
            ["schema"] = SchemaOf(parameter),
        };

    private static JsonObject SchemaOf(RouteParameter[] parameters)
    {
        var properties = new JsonObject();
        foreach (var parameter in parameters)
            properties[parameter.Name] = SchemaOf(parameter);
        var schema = new JsonObject { ["type"] = "object", ["properties"] = properties };
        if (Array.FindAll(parameters, one => !one.IsOptional) is [_, ..] required)
            schema["required"] = new JsonArray([.. required.Select(one => one.Name)]);
        return schema;
    }

    private static JsonObject SchemaOf(RouteParameter parameter)
    {
        var meaning = ConsoleParameters.All[parameter.Name];
        var schema = new JsonObject { ["type"] = "string", ["title"] = meaning.Title };
        if (meaning.Description.Length > 0)
            schema["description"] = meaning.Description;
        if (parameter.Name is "password" or "replacement")
            schema["format"] = "password";
        if (parameter.Name is "policy")
            schema["format"] = "json";
        if (meaning.Choices.Length > 0)
            schema["enum"] = new JsonArray([.. meaning.Choices]);
        return schema;
    }

    private static JsonObject BinaryBody() =>
        Body("The contents.", "application/octet-stream", new() { ["type"] = "string", ["format"] = "binary" });

    private static JsonObject SchemaReference(string schema) => new() { ["$ref"] = $"#/components/schemas/{schema}" };

    private static JsonObject Body(string description, string type, JsonObject schema) =>
        new()
        {
            ["description"] = description,
            ["content"] = new JsonObject { [type] = new JsonObject { ["schema"] = schema } },
        };
}
